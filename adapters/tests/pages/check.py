"""Opens pages of failures in Chromium: every key, filter and link works, in all sizes and colors.

check.py MISRULE FOLDER [PICTURES]    the program, and pages that `cargo run -p misrule-report --example pages` wrote
"""

import pathlib
import subprocess
import sys
import time

from browser import Browser
from server_page import write_server_page

PICKED = "document.querySelector('.row.picked .number')?.textContent"
ROWS = "document.querySelectorAll('.row[role=option]').length"


def expect(browser, script, wanted):
    """Waits for the value: the clipboard, dialogs and the server all answer after the click or key has returned."""
    deadline = time.monotonic() + 20
    while (found := browser.run(script)) != wanted and time.monotonic() < deadline:
        time.sleep(0.05)
    assert found == wanted, f"{script}: {found!r}, expected {wanted!r}"


def opens(browser, page, pictures):
    """Any page: no error, no request, nothing of its text runs, nothing is wider than the window."""
    browser.look(1400)
    browser.open(page.as_uri())
    took = browser.run("Math.round(performance.getEntriesByType('navigation')[0].domComplete)")
    print(f"{page.name}: opened in {took} ms")
    for width in (1400, 420):
        for scheme in ("light", "dark"):
            browser.look(width, scheme=scheme)
            expect(browser, "document.documentElement.scrollWidth <= innerWidth", True)
            if pictures:
                browser.picture(pictures / f"{page.stem}-{width}-{scheme}.png")
    browser.look(1400, scheme="dark", media="print")
    expect(browser, "getComputedStyle(document.getElementById('scrubber')).display", "none")
    expect(browser, "getComputedStyle(document.body).backgroundColor", "rgb(255, 255, 255)")
    browser.look(1400)
    expect(browser, "performance.getEntriesByType('resource').length", 0)
    expect(browser, "document.title.includes('taken') && !document.title.includes('<')", False)
    expect(browser, "document.querySelectorAll('script').length", 2)
    # Every key works on every page, whatever is missing there.
    browser.press(*"svcfpu/x", "Escape", *"cfpu", "ArrowUp", "ArrowLeft", "ArrowRight", "ArrowDown", "Home", "End", " ", " ")
    errors = browser.errors()
    assert not errors, f"{page.name}: {errors}"


def keys(browser, page):
    browser.open(page.as_uri())
    expect(browser, PICKED, "7")
    for key, step in [
        ("ArrowUp", "4"), ("ArrowLeft", "2"), ("ArrowRight", "4"), ("ArrowDown", "7"), ("s", "1"), ("v", "7"),
        ("f", "5"), ("Home", "0"), ("End", "7"), ("p", "2\u2032"), ("s", "1"), ("v", "7"),
    ]:
        browser.press(key)
        expect(browser, PICKED, step)
    for count in (0, 1):
        browser.press("c")
        expect(browser, "document.querySelectorAll('.row.fold').length", count)
    waiting = "document.querySelectorAll('.arrow.waiting').length"
    for count in (1, 0):
        browser.press("u")
        expect(browser, waiting, count)
    browser.press("?")
    expect(browser, "document.getElementById('help').open", True)
    browser.press("Escape")
    expect(browser, "document.getElementById('help').open", False)
    # Playback must not end by itself between the two keys.
    browser.run("void (window.setInterval = () => -1)")
    for word in ("Pause", "Play"):
        browser.press(" ")
        expect(browser, "document.getElementById('play').textContent", word)


def filters(browser, page):
    browser.open(page.as_uri())
    browser.press("/", *"crash")
    expect(browser, ROWS, 1)
    browser.press("Escape")
    expect(browser, ROWS, 7)
    choose = "(() => { const one = document.getElementById(%r); one.value = %r; one.dispatchEvent(new Event('input')); })()"
    for name, value, count in [("by-kind", "Appended", 1), ("by-kind", "", 7), ("by-node", "3", 1), ("by-node", "", 7)]:
        browser.run(choose % (name, value))
        expect(browser, ROWS, count)


def links(browser, page):
    browser.open(page.as_uri() + "#5")
    expect(browser, PICKED, "5")
    browser.open(page.as_uri() + "#2p")
    expect(browser, PICKED, "2\u2032")
    for selector, step in [
        ("#story li:nth-child(2) button", "3"), ("#story .good button", "2\u2032"), ("#story .bad button", "7"),
        ("#step .link", "1"), ("#clients .mark", "5"), ("#clients .call", "2"), ("#next", "3"), ("#previous", "2"),
        ("#violation", "7"),
    ]:
        browser.click(selector)
        expect(browser, PICKED, step)
    expect(browser, "location.hash", "#7")
    browser.click(".command button")
    expect(browser, "/^(copied|selected)$/.test(document.querySelector('.command button').textContent)", True)


def quoted(browser, page):
    """A long message is split at its semicolons, but not at those inside quotes."""
    browser.open(page.as_uri())
    expect(browser, "document.getElementById('headline').textContent", 'n2 has lost the committed entry "set a; set b"')
    expect(browser, "document.querySelectorAll('#details li').length", 2)


def timeline(browser, page):
    """The page of a server opens on the failing key, and the log follows what is picked."""

    def texts(selector):
        return f"[...document.querySelectorAll({selector!r})].map(one => one.textContent)"

    def box(selector):
        return f"document.querySelector({selector!r}).getBoundingClientRect()"

    browser.look(1400)
    browser.open(page.as_uri())
    expect(browser, texts(".span .reply"), ["ok", "no such key"])
    expect(browser, texts(".span.wrong .label"), ["c1#3 n1 get k0 \u2192 no such key"])
    expect(browser, f"{box('.span.wrong')}.bottom < innerHeight - 56", True)
    expect(browser, f"{box('#log')}.left > {box('#chart')}.right", True)
    expect(browser, f"{box('.span.ok i')}.right < {box('.span.band i')}.left", True)
    expect(browser, f"{texts('.span.band')}.slice(0, 2)", ["Links cut: n1\u2192n2", "n2 is paused"])
    expect(browser, f"{box('.span.ok i')}.width > 10", True)
    browser.click("#to-scale")
    expect(browser, f"{box('.span.ok i')}.width > 10", False)
    browser.click(".span.ok")
    expect(browser, PICKED, "1")
    during = f"{texts('.line.during')}.slice(0, 2).map(line => line.split(' n1 ')[1])"
    expect(browser, during, ["disk write node/0 0+4", "stored 7"])
    browser.click("#log-disk")
    expect(browser, texts(".line.disk"), [])
    browser.click("#by-key option[value='']")
    expect(browser, texts(".span .reply"), ["ok", "unknown: no reply in time", "no such key"])
    has_markup = f"{texts('.line')}.some(line => line.includes('<img'))"
    expect(browser, has_markup, False)
    browser.click("#log > .link")
    expect(browser, has_markup, True)
    expect(browser, "document.images.length", 0)
    # Letters in the filter are no shortcuts.
    browser.click("#log-search")
    browser.press(*"stored 7")
    expect(browser, f"{texts('.line')}.length", 1)
    browser.open(page.as_uri() + "#2")
    expect(browser, f"{texts('#step li')}.some(line => line.endsWith('n1 disk write node/0 0+4'))", True)


def live(browser, misrule):
    """The page of `misrule explore`: clicks execute choices, and lead back."""
    explorer = subprocess.Popen([misrule, "explore", "canary-passes"], stdout=subprocess.PIPE, text=True)
    try:
        browser.open(explorer.stdout.readline().strip())
        for step in ("1", "2"):
            browser.click(".pick")
            expect(browser, PICKED, step)
        browser.press("ArrowUp")
        browser.click("#back")
        expect(browser, ROWS, 2)
        expect(browser, PICKED, "1")
        expect(browser, "document.querySelector('a[download]').download", "canary-passes.schedule")
    finally:
        explorer.kill()
        explorer.wait()


def main():
    misrule, folder = sys.argv[1], pathlib.Path(sys.argv[2]).resolve()
    pictures = pathlib.Path(sys.argv[3]) if len(sys.argv) > 3 else None
    write_server_page(misrule, folder / "server.html")
    with Browser() as browser:
        for page in sorted(folder.glob("*.html")):
            opens(browser, page, pictures)
        for check, subject in [
            (keys, folder / "late.html"), (filters, folder / "late.html"), (links, folder / "late.html"),
            (quoted, folder / "quoted.html"), (timeline, folder / "server.html"), (live, misrule),
        ]:
            check(browser, subject)
            print(f"{check.__name__}: works")
        errors = browser.errors()
        assert not errors, errors


if __name__ == "__main__":
    main()
