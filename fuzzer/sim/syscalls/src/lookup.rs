//! Follows a path to the node's own files, to a synthetic file or to the real machine.

use crate::arguments::PathArgument;
use crate::call::{Call, Error, Result, count, fail};
use crate::entry::{Entry, Purpose};
use crate::state::{DATA, Kind, SimulatedSyscalls};
use libc::{AT_FDCWD, c_int};
use misrule_abi::{self as abi, Fd, OnPath, Place, Status};
use std::ffi::OsString;
use std::fs;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Component, Path, PathBuf};

/// All of these are the node's `/tmp`.
const TEMPORARY: [&str; 3] = ["/tmp", "/var/tmp", "/dev/shm"];

/// What a call does with a path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Intent {
    Read,
    Inspect,
    /// It does not follow a link at the end of the path.
    InspectLink,
    Change,
}

/// Where a path leads.
pub(crate) enum Found {
    Own(PathBuf),
    /// The path is empty, and means this descriptor.
    Open(Fd),
    Synthetic(PathBuf, Entry),
    Real(RealPath),
}

pub(crate) struct RealPath {
    pub(crate) path: PathBuf,
    /// The position of the argument, if Linux would not find the file by the path as given.
    rewritten: Option<usize>,
}

impl RealPath {
    /// Makes the caller's own call on this path.
    pub(crate) fn call(&self, call: &mut Call<'_>) -> Result<usize> {
        let Some(position) = self.rewritten else { return call.real_with(&[]) };
        call.real_with(&[(position, call.put(self.path.as_os_str().as_bytes())?)])
    }

    /// Lets Linux answer the call.
    pub(crate) fn leave(&self, call: &mut Call<'_>) -> Result {
        if self.rewritten.is_some() { self.call(call).map(count) } else { call.leave() }
    }
}

/// Without `.` and `..`. A node's disk has no links that could make this wrong.
pub(crate) fn plain(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir { _ = plain.pop() } else { plain.push(part) }
    }
    plain
}

pub(crate) fn place(path: &Path) -> Place<'_> {
    Place { at: None, path: path.as_os_str().as_bytes() }
}

/// The descriptor that a path such as `/dev/stdout` names.
pub(crate) fn descriptor_at(path: &Path) -> Option<c_int> {
    let path = path.to_str()?;
    let standard = (0..).zip(["/dev/stdin", "/dev/stdout", "/dev/stderr"]).find(|(_, known)| *known == path);
    standard
        .map(|(number, _)| number)
        .or_else(|| path.strip_prefix("/dev/fd/").or(path.strip_prefix("/proc/self/fd/"))?.parse().ok())
}

impl SimulatedSyscalls {
    pub(crate) fn at(&self, path: &Path, call: OnPath<'_>) -> Result<usize> {
        self.kernel(abi::Call::Path(place(path), call))
    }

    pub(crate) fn status_at(&self, path: &Path) -> Result<Status> {
        let mut status = Status::default();
        self.at(path, OnPath::Status(&mut status)).map(|_| status)
    }

    /// The path on the node's disk, or `None` for a real path. A project may lie in the real `/tmp`, so files
    /// that exist only there can be read.
    pub(crate) fn own(&self, path: &Path, only_reads: bool) -> Option<PathBuf> {
        if path.starts_with(DATA) {
            return Some(path.to_owned());
        }
        let rest = TEMPORARY.iter().find_map(|start| path.strip_prefix(start).ok())?;
        let own = Path::new(TEMPORARY[0]).join(rest);
        (!only_reads || self.status_at(&own).is_ok() || !path.exists()).then_some(own)
    }

    pub(crate) fn working_directory(&mut self, process: u32) -> PathBuf {
        self.process(process).directory.clone()
    }

    /// The path of a directory that the caller has open.
    pub(crate) fn directory_of(&mut self, call: &Call<'_>, number: c_int) -> Result<PathBuf> {
        match self.find(call, number) {
            _ if number == AT_FDCWD => Ok(self.working_directory(call.process)),
            Some((fd, Kind::Synthetic)) => Ok(self.opened(fd).listing.path.clone()),
            Some((fd, _)) => {
                let mut path = Vec::new();
                self.kernel(abi::Call::Path(
                    Place { at: Some(fd), path: b"." },
                    OnPath::Absolute(&mut path),
                ))?;
                Ok(OsString::from_vec(path).into())
            }
            None => fs::read_link(call.memory.entry(format_args!("fd/{number}"))).or(fail(libc::EBADF)),
        }
    }

    /// Follows a path from the directory `at`.
    pub(crate) fn follow(
        &mut self,
        call: &Call<'_>,
        at: c_int,
        argument: PathArgument,
        intent: Intent,
    ) -> Result<Found> {
        let is_null = argument.address == 0 && argument.position > 0;
        let text = if is_null { Some(Vec::new()) } else { call.memory.text(argument.address) };
        let given = PathBuf::from(OsString::from_vec(text.ok_or(Error::Code(libc::EFAULT))?));
        if given.as_os_str().is_empty() {
            return match self.find(call, at) {
                _ if at == AT_FDCWD => fail(libc::ENOENT),
                Some((fd, _)) => Ok(Found::Open(fd)),
                None => Ok(Found::Real(RealPath { path: given, rewritten: None })),
            };
        }
        let start = if given.is_absolute() { PathBuf::new() } else { self.directory_of(call, at)? };
        let mut path = plain(&start.join(&given));
        let mut is_rewritten = self.own(&start, true).is_some()
            || given.starts_with(DATA)
            || given.is_relative() && self.find(call, at).is_some();
        loop {
            if let Some(own) = self.own(&path, intent != Intent::Change) {
                let ends_in_slash = given.as_os_str().as_bytes().ends_with(b"/");
                return Ok(Found::Own(if ends_in_slash { own.join("") } else { own }));
            }
            let purpose = if intent == Intent::Read { Purpose::Open } else { Purpose::Inspect };
            let is_reopened = intent == Intent::Read && descriptor_at(&path).is_some();
            let entry = if intent == Intent::Change || is_reopened {
                Entry::Real
            } else {
                self.entry_at(call, &path, purpose)?
            };
            match entry {
                Entry::Real => {
                    return Ok(Found::Real(RealPath {
                        path,
                        rewritten: is_rewritten.then_some(argument.position),
                    }));
                }
                Entry::RealAt(path) => {
                    return Ok(Found::Real(RealPath { path, rewritten: Some(argument.position) }));
                }
                Entry::Link(target) if intent != Intent::InspectLink => {
                    path = plain(&path.join("..").join(target))
                }
                entry => return Ok(Found::Synthetic(path, entry)),
            }
            is_rewritten = true;
        }
    }
}
