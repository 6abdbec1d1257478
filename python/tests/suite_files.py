"""Reads the files of sql/suite/queries, and fills in or checks their answers with another engine."""

import argparse
import dataclasses
import json
import pathlib
import re
import tempfile

SUITE = pathlib.Path(__file__).resolve().parents[2] / "sql" / "suite"


@dataclasses.dataclass
class Case:
    query: str
    setup: tuple
    directives: list  # the lines before the query, and the opt-outs of its section


def cell(text):
    """A value as node/sqlsuite writes it."""
    if text is None:
        return "NULL"
    if text in ("", "NULL") or text != text.strip(" ") or re.search(r"[\x00-\x1f]", text):
        return json.dumps(text, ensure_ascii=False)
    return text


def statements(script, directory):
    script = re.sub(r"(?m)^--.*\n", "", script).replace("${DIR}", str(directory))
    return tuple(s.strip() for s in (script + "\n").split(";\n") if s.strip())


def cases(blocks, root):
    """Yields the index of each block with a query, and its case. The files of sections are written below root."""
    setup, opt_outs, directory = (), [], root / "0"
    for index, block in enumerate(blocks):
        lines = block.split("\n")
        if "query" in lines:
            at = lines.index("query")
            yield index, Case("\n".join(lines[at + 1 : lines.index("----")]), setup, opt_outs + lines[:at])
            continue
        for at, line in enumerate(lines):
            word, _, argument = line.partition(" ")
            body = "\n".join(lines[at + 1 :]) + "\n"
            if word == "section":
                setup, opt_outs, directory = (), [], root / str(index)
            elif word in ("skip", "refused"):
                opt_outs.append(line)
            elif word == "include":
                setup += statements((SUITE / argument).read_text(encoding="utf-8"), SUITE / "data")
            elif word == "setup":
                setup += statements(body, directory)
                break
            elif word == "file":
                (directory / argument).parent.mkdir(parents=True, exist_ok=True)
                (directory / argument).write_text(body, encoding="utf-8")
                break


def rounded(line):
    return re.sub(r"\d+\.\d+(E-?\d+)?", lambda number: f"{float(number[0]):.10g}", line)


def answer_file(path, answers, write, root):
    """Returns the number of answers that differ."""
    blocks, wrong = path.read_text(encoding="utf-8").rstrip("\n").split("\n\n"), 0
    for index, case in cases(blocks, root):
        head, stored = blocks[index].split("\n----\n")
        if stored != "?" if write else stored.startswith("error: "):
            continue
        order = list if "ordered" in case.directives else sorted
        normal = rounded if "approximate" in case.directives else str
        text = ""
        for rows in answers(case):
            text = "\n".join(order(" | ".join(map(cell, row)) for row in rows)) or "no rows"
            if write or order(map(normal, text.split("\n"))) == order(map(normal, stored.split("\n"))):
                blocks[index] = f"{head}\n----\n{text}"
                break
        else:
            wrong += 1
            print(f"{path.name}: {case.query}\ngot:\n{text}\nstored:\n{stored}\n", flush=True)
    if write:
        path.write_text("\n\n".join(blocks) + "\n", encoding="utf-8")
    return wrong


def main(engine, answers):
    """Handles the files whose answers come from engine. answers(case) yields the rows of each way in which it can run a query."""
    parser = argparse.ArgumentParser()
    parser.add_argument("--write", action="store_true", help='fill in the answers that are "?", instead of checking the others')
    parser.add_argument("files", nargs="*", type=pathlib.Path, default=sorted((SUITE / "queries").iterdir()))
    arguments, wrong = parser.parse_args(), 0
    for path in arguments.files:
        if re.search(rf"(?m)^answers {engine}\b", path.read_text(encoding="utf-8")):
            with tempfile.TemporaryDirectory() as root:
                wrong += answer_file(path, answers, arguments.write, pathlib.Path(root))
    return int(wrong > 0)
