"""Turns the outcome of a call into a value that can be printed: its result, or the name of its error."""

import ctypes
import errno


def checked(result):
    return errno.errorcode[ctypes.get_errno()] if result < 0 else result


def attempt(function, *arguments):
    try:
        return function(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]
