"""The views of a PostgreSQL database, and the tables and functions that they use."""

import re
from dataclasses import dataclass
from typing import Any

import psycopg

Connection = psycopg.Connection[tuple[Any, ...]]

OBJECTS = """
SELECT o.oid, kind, quote_ident(nspname), quote_ident(name), text FROM (
    SELECT oid, relkind::text, relnamespace, relname, coalesce(pg_get_viewdef(oid), '') FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm')
    UNION ALL
    SELECT oid, 'f', pronamespace, proname, pg_get_functiondef(oid) FROM pg_proc WHERE prokind = 'f' AND oid >= 16384
) o (oid, kind, namespace, name, text) JOIN pg_namespace n ON n.oid = namespace
WHERE nspname NOT IN ('pg_catalog', 'information_schema') AND o.oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e') ORDER BY 3, 4
"""
USES = "SELECT ev_class, array_agg(DISTINCT refobjid) FROM pg_depend JOIN pg_rewrite r ON r.oid = objid GROUP BY 1"
COLUMNS = """
SELECT quote_ident(attname), atttypid, format_type(atttypid, atttypmod), attnotnull,
    EXISTS (SELECT FROM pg_index WHERE indrelid = attrelid AND indisprimary AND attnum = ANY (indkey))
FROM pg_attribute WHERE attrelid = %s AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum
"""
TYPE = """
SELECT typname, typcategory, typbasetype, typelem, typrelid,
    ARRAY(SELECT enumlabel::text FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder) FROM pg_type t WHERE oid = %s
"""


@dataclass(frozen=True)
class Type:
    name: str
    category: str  # pg_type.typcategory
    labels: tuple[str, ...] = ()  # of an enum
    parts: tuple[Type, ...] = ()  # the element of an array, or the fields of a composite type


@dataclass(frozen=True)
class Column:
    name: str
    type: Type
    declared: str
    required: bool
    key: bool


@dataclass(frozen=True)
class Object:
    oid: int
    kind: str  # pg_class.relkind, or f for a function
    schema: str
    short_name: str
    text: str  # the query of a view, or the statement that creates a function

    @property
    def name(self) -> str:
        return f"{self.schema}.{self.short_name}"

    @property
    def is_table(self) -> bool:
        return self.kind in "rp"

    @property
    def is_view(self) -> bool:
        return self.kind in "vm"


class Schema:
    def __init__(self, db: Connection) -> None:
        self.db = db
        self.types: dict[int, Type] = {}
        self.used: dict[int, list[int]] = {view: used for view, used in db.execute(USES)}
        with db.transaction():
            db.execute("SET LOCAL search_path = ''")  # qualifies names as pg_dump does
            self.objects = {row[0]: Object(*row) for row in db.execute(OBJECTS)}

    def uses(self, user: Object) -> list[Object]:
        if user.kind == "f":  # PostgreSQL does not record what the body of a function uses
            words = set(re.findall(r"\w+", user.text.lower()))
            return [o for o in self.objects.values() if o.short_name in words and o != user]
        return [self.objects[oid] for oid in self.used.get(user.oid, []) if oid in self.objects and oid != user.oid]

    def closure(self, roots: list[Object]) -> list[Object]:
        """Returns the roots and all that they use, in an order in which they can be created."""
        seen: set[Object] = set()
        ordered: list[Object] = []

        def visit(objects: list[Object]) -> None:
            for o in objects:
                if o not in seen:
                    seen.add(o)
                    visit(self.uses(o))
                    ordered.append(o)

        visit(roots)
        return ordered

    def columns(self, relation: int) -> list[Column]:
        return [Column(name, self.type(oid), *rest) for name, oid, *rest in self.db.execute(COLUMNS, [relation])]

    def type(self, oid: int) -> Type:
        if oid not in self.types:
            name, category, base, element, relation, labels = self.db.execute(TYPE, [oid]).fetchall()[0]
            parts = [self.type(element)] if category == "A" and element else [c.type for c in self.columns(relation)]
            self.types[oid] = self.type(base) if base else Type(name, category, tuple(labels), tuple(parts))
        return self.types[oid]

    def relax(self, table: Object) -> None:
        """Lets a table take generated rows, and be captured without a key. Unique indexes stay, because views rely on them."""
        checks = "SELECT quote_ident(conname) FROM pg_constraint WHERE conrelid = %s AND contype IN ('c', 'x') AND coninhcount = 0"
        for (name,) in self.db.execute(checks, [table.oid]):
            self.db.execute(f"ALTER TABLE {table.name} DROP CONSTRAINT {name}")
        lacks_default = "SELECT FROM pg_partitioned_table WHERE partrelid = %s AND partdefid = 0 AND partstrat <> 'h'"
        if self.db.execute(lacks_default, [table.oid]).rowcount:
            self.db.execute(f"CREATE TABLE {table.schema}.default_{table.oid} PARTITION OF {table.name} DEFAULT")
        if not any(c.key for c in self.columns(table.oid)):
            partitions = [name for (name,) in self.db.execute("SELECT relid::text FROM pg_partition_tree(%s)", [table.name])]
            for name in partitions or [table.name]:
                self.db.execute(f"ALTER TABLE {name} REPLICA IDENTITY FULL")
