"""Builds the manual's site in out/site. `make docs-site` runs it.

The pages are written for GitHub. This script copies them, adapts links and lists for Zensical, and derives the navigation:
the parts are the folders that docs/README.md links, and a part has all pages of its folder, in the order of the links in
its README.md. Pages that the README.md does not link come last.
"""

from __future__ import annotations

import json
import posixpath
import re
import shutil
import subprocess
import sys
from pathlib import Path

from markdown_it import MarkdownIt

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
WORK = ROOT / "out" / "site-work"
SITE = ROOT / "out" / "site"

# The npm package that lets the search run when the site is opened from a disk. `make docs-site` installs it.
SHIM = ROOT / "bin" / "docs-site-npm" / "node_modules" / "iframe-worker"

# Links to files that are not on the site, such as source code, lead here.
REPOSITORY = "https://github.com/weirstream/weir"

# Pages outside docs/, with their paths on the site.
OUTSIDE = {
    "bench/README.md": "reference/benchmarks.md",
    **{f"bench/{page}.md": f"reference/benchmarks-{page}.md" for page in ("nexmark", "engine", "state", "connectors", "libraries")},
    "CHANGELOG.md": "reference/changelog.md",
    "CONTRIBUTING.md": "internals/contributing.md",
}

# A static host cannot send redirects, so a page does it. The script keeps the anchor.
REDIRECT = """<!doctype html>
<meta charset="utf-8">
<title>This page has moved</title>
<link rel="canonical" href="{url}">
<script>location.replace("{url}" + location.hash)</script>
<noscript><meta http-equiv="refresh" content="0; url={url}"></noscript>
<p>This page has moved to <a href="{url}">{url}</a>.</p>
"""

# Matches code first, so that what looks like a link in code is skipped.
LINK = re.compile(r"^ *```.*?^ *```|`[^`\n]+`|\]\((?P<path>[^):#\s]+)(?P<anchor>#[^)]*)?\)", re.MULTILINE | re.DOTALL)
GITHUB = MarkdownIt("commonmark").enable("table")

Navigation = list["str | dict[str, str | Navigation]"]


def read(source: str) -> str:
    return (ROOT / source).read_text(encoding="utf-8")


def resolve(source: str, path: str) -> str:
    """Returns the target of a link on the page source. Both are relative to the root of the repository."""
    return posixpath.normpath(posixpath.join(posixpath.dirname(source), path))


def links(source: str) -> list[str]:
    return [resolve(source, m["path"]) for m in LINK.finditer(read(source)) if m["path"]]


def site_files() -> dict[str, str]:
    """Maps each file that is on the site to its path there."""
    files = {"docs/README.md": "README.md", **OUTSIDE}
    for path in sorted((ROOT / "docs").rglob("*")):
        name = path.relative_to(ROOT / "docs").as_posix()
        if path.is_file():
            files["docs/" + name] = name
    for source in OUTSIDE:
        for target in links(source):
            if target.endswith((".png", ".svg")):
                files.setdefault(target, "pictures/" + target)
    return files


def rewrite_links(source: str, files: dict[str, str]) -> str:
    def rewrite(m: re.Match[str]) -> str:
        if not m["path"]:
            return m[0]
        target, anchor = resolve(source, m["path"]), m["anchor"] or ""
        if target in files:
            return f"]({posixpath.relpath(files[target], posixpath.dirname(files[source]) or '.')}{anchor})"
        if not (ROOT / target).exists():
            sys.exit(f"{source} links to {target}, which does not exist")
        return f"]({REPOSITORY}/{'tree' if (ROOT / target).is_dir() else 'blob'}/main/{target}{anchor})"

    return LINK.sub(rewrite, read(source))


def adapt_blocks(text: str) -> str:
    """Rewrites GitHub's Markdown for Python-Markdown, which needs four spaces within a list item, and a blank line before a block."""
    lines = text.split("\n")
    indent = [0] * len(lines)
    blank_before = set()
    for token in GITHUB.parse(text):
        if not token.map:
            continue
        first, end = token.map
        if token.type == "list_item_open":
            for n in range(first + 1, end):
                indent[n] += 4 - len(f"{token.info}{token.markup} ")
            if any(not line.strip() for line in lines[first:end]):
                blank_before.add(end)
        elif token.type in ("fence", "table_open") or token.type.endswith("list_open") and token.level == 0:
            blank_before.update((first, end))
        elif token.type == "tr_open":
            # GitHub removes the backslash of an escaped bar in code too.
            lines[first] = re.sub(r"(`+).+?\1", lambda m: m[0].replace("\\|", "|"), lines[first])
    return "\n".join(("\n" if n in blank_before else "") + (" " * indent[n] + line if line else "") for n, line in enumerate(lines))


def title(source: str) -> str:
    heading = re.search(r"^# (.+)", read(source), re.MULTILINE)
    if not heading:
        sys.exit(f"{source} has no title: begin it with a line such as '# Title'")
    return heading[1].replace("`", "")


def navigation(files: dict[str, str]) -> Navigation:
    parts: Navigation = [{"Home": "README.md"}]
    for index in dict.fromkeys(link for link in links("docs/README.md") if re.fullmatch(r"docs/[^/]+/README\.md", link)):
        folder = posixpath.dirname(files[index]) + "/"
        pages = [source for source, path in files.items() if path.startswith(folder) and path.endswith(".md") and source != index]
        ordered = dict.fromkeys([link for link in links(index) if link in pages] + pages)
        parts.append({title(index): [files[index], *({title(page): files[page]} for page in ordered)]})
    return parts


def html_path(page: str) -> str:
    """Returns the file that Zensical writes for a page."""
    return re.sub(r"\.md$", ".html", page.replace("README.md", "index.md"))


def write_redirects() -> None:
    """Writes a page at each old URL of redirects.txt, which forwards to the new one."""
    for line in (HERE / "redirects.txt").read_text(encoding="utf-8").splitlines():
        if not line or line.startswith("#"):
            continue
        old, new = map(html_path, line.split())
        if not (SITE / new).is_file():
            sys.exit(f"tools/site/redirects.txt leads to {new}, which is not on the site")
        url = posixpath.relpath(new, posixpath.dirname(old) or ".")
        (SITE / old).write_text(REDIRECT.format(url=url), encoding="utf-8")


def check_structure(source: str, path: str) -> list[str]:
    """Reports where the site has rendered a page differently from GitHub."""
    expected = GITHUB.render(read(source))
    page = (SITE / html_path(path)).read_text(encoding="utf-8")
    actual = page[page.index("<article") : page.index("</article>")]
    findings = []
    for tag in ("h2", "h3", "li", "pre", "td", "img", "code", "strong"):
        want, got = (len(re.findall(f"<{tag}[ >]", html)) for html in (expected, actual))
        if want != got:
            findings.append(f"{source}: {want} <{tag}> on GitHub, but {got} on the site")
    return findings


def main() -> None:
    for folder in (WORK, SITE):
        shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(HERE / "assets", WORK / "pages" / "assets")
    notice = (SHIM / "LICENSE").read_text(encoding="utf-8")
    shim = (SHIM / "shim" / "index.js").read_text(encoding="utf-8")
    (WORK / "pages" / "assets" / "iframe-worker.js").write_text(f"/*! iframe-worker\n\n{notice}*/\n{shim}", encoding="utf-8")
    files = site_files()
    pages = {source: path for source, path in files.items() if path.endswith(".md")}
    for source, path in files.items():
        copy = WORK / "pages" / path
        copy.parent.mkdir(parents=True, exist_ok=True)
        if source in pages:
            copy.write_text(adapt_blocks(rewrite_links(source, files)), encoding="utf-8")
        else:
            shutil.copy(ROOT / source, copy)
    settings = (HERE / "zensical.yml").read_text(encoding="utf-8")
    (WORK / "mkdocs.yml").write_text(f"{settings}nav: {json.dumps(navigation(files))}\n", encoding="utf-8")
    if subprocess.run([sys.executable, "-m", "zensical", "build", "--strict"], cwd=WORK, check=False).returncode:
        sys.exit("Zensical could not build the site")
    shutil.move(WORK / "site", SITE)
    shutil.rmtree(WORK)
    write_redirects()
    if findings := [finding for source, path in pages.items() for finding in check_structure(source, path)]:
        sys.exit("\n".join(findings))
    print(f"{len(pages)} pages: open {SITE / 'index.html'}")


if __name__ == "__main__":
    main()
