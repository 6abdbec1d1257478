"""The options of ``explain``."""

from collections.abc import Iterable
from enum import IntEnum


class ExplainDetail(IntEnum):
    ESTIMATED_COST = 0
    CHANGELOG_MODE = 1
    JSON_EXECUTION_PLAN = 2
    PLAN_ADVICE = 3


def detail_list(details: Iterable[ExplainDetail]) -> str:
    """Returns the details as EXPLAIN takes them."""
    return ", ".join(ExplainDetail(detail).name for detail in details)
