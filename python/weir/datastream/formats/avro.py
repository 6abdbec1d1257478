"""An Avro message for each row. The schema becomes the columns from which SQL's format derives the same encoding."""

from __future__ import annotations

import json
from typing import Any

from weir._shipping import quote
from weir._unsupported import UnsupportedError
from weir.common.serialization import DeserializationSchema, SerializationSchema
from weir.common.typeinfo import row_of

__all__ = ["AvroRowDeserializationSchema", "AvroRowSerializationSchema"]

_TYPES = {
    "boolean": "BOOLEAN", "int": "INT", "long": "BIGINT", "float": "FLOAT", "double": "DOUBLE", "bytes": "BYTES", "string": "STRING",
    "date": "DATE", "time-millis": "TIME(3)", "timestamp-millis": "TIMESTAMP(3)", "timestamp-micros": "TIMESTAMP(6)",
}  # fmt: skip


def _sql(schema: Any) -> str:
    if isinstance(schema, list) and len(schema) == 2 and schema[0] == "null":
        return _sql(schema[1]).removesuffix(" NOT NULL")
    described = schema if isinstance(schema, dict) else {"type": schema}
    kind, logical = str(described.get("type")), described.get("logicalType")
    if kind == "record":
        sql = "ROW<" + ", ".join(f"{quote(field['name'])} {_sql(field['type'])}" for field in described["fields"]) + ">"
    elif kind == "array":
        sql = f"ARRAY<{_sql(described['items'])}>"
    elif kind == "map":
        sql = f"MAP<STRING NOT NULL, {_sql(described['values'])}>"
    elif (kind, logical) == ("bytes", "decimal"):
        sql = f"DECIMAL({described['precision']}, {described.get('scale', 0)})"
    elif kind in _TYPES:
        sql = _TYPES.get(str(logical), _TYPES[kind])
    else:
        advice = 'use primitives, records, arrays, maps and ["null", type], or decode ByteArraySchema\'s bytes in map'
        raise UnsupportedError(f"the Avro type {json.dumps(schema)}", advice)
    return sql + " NOT NULL"


class AvroRowSerializationSchema(SerializationSchema, DeserializationSchema):
    def __init__(self, record_class: str | None = None, avro_schema_string: str | None = None) -> None:
        if record_class is not None or avro_schema_string is None:
            raise UnsupportedError("an Avro schema from a Java class", "pass avro_schema_string")
        schema = json.loads(avro_schema_string)
        if not isinstance(schema, dict) or schema.get("type") != "record":
            raise ValueError("the Avro schema of a row must be a record")
        super().__init__(row_of([(field["name"], _sql(field["type"])) for field in schema["fields"]]), {"format": "avro"})


AvroRowDeserializationSchema = AvroRowSerializationSchema
