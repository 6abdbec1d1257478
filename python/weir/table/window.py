"""Group windows for ``Table.window``, and over windows for ``Table.over_window``."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

from weir.table.expression import Expression, name_of

__all__ = ["GroupWindow", "Over", "OverWindow", "Session", "Slide", "Tumble"]


@dataclass(frozen=True, eq=False)
class GroupWindow:
    """A window such as ``Tumble.over(lit(5).minutes).on(col("ts")).alias("w")``."""

    _function: str
    _size: Any
    _slide: Any = None
    _time: Any = None
    _name: str = ""

    def every(self, slide: Expression | str) -> GroupWindow:
        if self._function != "HOP":
            raise TypeError("only a Slide window has every")
        return replace(self, _slide=slide)

    def on(self, time_field: Expression | str) -> GroupWindow:
        return replace(self, _time=time_field)

    def alias(self, alias: str) -> GroupWindow:
        return replace(self, _name=name_of(alias))


class Tumble:
    @classmethod
    def over(cls, size: Expression | str) -> GroupWindow:
        """Windows of a fixed length or number of rows that do not overlap."""
        return GroupWindow("TUMBLE", size)


class Slide:
    @classmethod
    def over(cls, size: Expression | str) -> GroupWindow:
        """Windows of a fixed length or number of rows; ``every`` says how often one starts."""
        return GroupWindow("HOP", size)


class Session:
    @classmethod
    def with_gap(cls, gap: Expression | str) -> GroupWindow:
        """Windows that end after a time without rows."""
        return GroupWindow("SESSION", gap)


@dataclass(frozen=True, eq=False)
class OverWindow:
    """The rows around each row, such as ``Over.partition_by(col("k")).order_by(col("ts")).preceding(row_interval(2)).alias("w")``."""

    _partition: tuple[Any, ...] = ()
    _order: Any = None
    _preceding: Any = None
    _following: Any = None
    _name: str = ""

    def order_by(self, order_by: Expression | str) -> OverWindow:
        return replace(self, _order=order_by)

    def preceding(self, preceding: Expression | str) -> OverWindow:
        return replace(self, _preceding=preceding)

    def following(self, following: Expression | str) -> OverWindow:
        return replace(self, _following=following)

    def alias(self, alias: str) -> OverWindow:
        return replace(self, _name=name_of(alias))


class Over:
    @classmethod
    def partition_by(cls, *partition_by: Expression | str) -> OverWindow:
        return OverWindow(partition_by)

    @classmethod
    def order_by(cls, order_by: Expression | str) -> OverWindow:
        return OverWindow(_order=order_by)
