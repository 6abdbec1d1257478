"""The modules of the package do not import each other in a circle, and neither do its subpackages.

Imports in functions count, and so do those under TYPE_CHECKING.
"""

from __future__ import annotations

import ast
import graphlib
import importlib
import pathlib
from collections.abc import Callable, Iterator

import pytest

ROOT = pathlib.Path(__file__).parent.parent
FILES = {".".join(path.relative_to(ROOT).with_suffix("").parts).removesuffix(".__init__"): path for path in ROOT.glob("weir/**/*.py")}

# DataStream.get_execution_environment returns the environment that created the stream, so PyFlink's two classes name each other.
# This import is under TYPE_CHECKING, and never runs.
ANNOTATION_ONLY = ("weir.datastream.data_stream", "weir.datastream.stream_execution_environment")


def imports(node: ast.AST, type_checking: bool) -> Iterator[str]:
    if not type_checking and isinstance(node, ast.If) and ast.unparse(node.test) == "TYPE_CHECKING":
        return
    if isinstance(node, ast.Import):
        yield from (name.name for name in node.names)
    if isinstance(node, ast.ImportFrom):
        assert node.level == 0, "imports are absolute"
        yield from (full if (full := f"{node.module}.{name.name}") in FILES else str(node.module) for name in node.names)
    for child in ast.iter_child_nodes(node):
        yield from imports(child, type_checking)


def import_graph(type_checking: bool) -> set[tuple[str, str]]:
    trees = {module: ast.parse(path.read_bytes()) for module, path in FILES.items()}
    return {(module, target) for module, tree in trees.items() for target in imports(tree, type_checking) if target in FILES}


def part_of(module: str) -> str:
    """The formats of streams take the types of tables, so they are a part of their own, above both."""
    return ".".join(module.split(".")[: 3 if module.startswith("weir.datastream.formats") else 2])


def check_no_circle(edges: set[tuple[str, str]], unit_of: Callable[[str], str]) -> None:
    graph: graphlib.TopologicalSorter[str] = graphlib.TopologicalSorter()
    for module, target in edges:
        if unit_of(module) != unit_of(target):
            graph.add(unit_of(module), unit_of(target))
    graph.prepare()


@pytest.mark.parametrize("unit_of", [str, part_of], ids=["modules", "subpackages"])
def test_no_circle(unit_of: Callable[[str], str]) -> None:
    check_no_circle(import_graph(type_checking=False), unit_of)
    check_no_circle(import_graph(type_checking=True) - {ANNOTATION_ONLY}, unit_of)


def test_a_circle_is_found() -> None:
    """It also shows that the exception is still needed."""
    with pytest.raises(graphlib.CycleError):
        check_no_circle(import_graph(type_checking=True), str)


@pytest.mark.parametrize("path", ["datastream._tables._instant", "table.table.Checked", "table.table.MoreRows", "table.table_result._Rows"])
def test_paths_in_the_pickles_of_released_jobs(path: str) -> None:
    module, _, name = path.rpartition(".")
    assert hasattr(importlib.import_module(f"weir.{module}"), name)
