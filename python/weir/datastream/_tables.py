"""Turns the records of a stream into the rows of a table. This runs in the workers; ``weir.table._streams`` plans the conversion."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from weir.common.time import Instant
from weir.common.typeinfo import RowTypeInfo, TupleTypeInfo, TypeInformation
from weir.datastream._stage import ColumnsTail

# The column with the timestamps of the records.
ROWTIME = "$rowtime"


def fields_tail(t: TypeInformation, types: dict[str, str], rowtime: str) -> ColumnsTail:
    """Returns a tail with a column for each field of records of the type t.

    types overrides the SQL types of some fields. Unless rowtime is empty, it is the SQL type of a last column with the timestamps.
    """
    fields: Callable[[Any], tuple[Any, ...]] = tuple if isinstance(t, (RowTypeInfo, TupleTypeInfo)) else lambda value: (value,)
    columns = t._columns() if isinstance(t, (RowTypeInfo, TupleTypeInfo)) else [("f0", t._sql())]
    if unknown := types.keys() - dict(columns).keys():
        raise ValueError(f"the stream has no field {min(unknown)}: its fields are {', '.join(dict(columns))}")
    columns = [(name, types.get(name, sql)) for name, sql in columns]
    if rowtime:
        return ColumnsTail([*columns, (ROWTIME, rowtime)], lambda value, time: (*fields(value), _instant(time)))
    return ColumnsTail(columns, lambda value, _: fields(value))


# The pickles of released jobs refer to this function by its module and name.
def _instant(timestamp: int | None) -> Instant:
    if timestamp is None:
        raise ValueError("the table has a rowtime column, and a record has no timestamp: call assign_timestamps_and_watermarks")
    return Instant.of_epoch_milli(timestamp)
