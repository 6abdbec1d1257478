"""Writes names, literals and pickled functions as SQL, and adds to the settings that ship files."""

from __future__ import annotations

import base64
import json
import os
import tempfile
from typing import Any

from weir._engine import engine
from weir._pickling import dumps_code
from weir.common.configuration import Configuration

# Larger pickles are uploaded as files, because the script of a job is limited to 1 MB.
_MOST_INLINE_BYTES = 16 << 10


def quote(name: str) -> str:
    """Returns a name as a SQL identifier."""
    return "`" + name.replace("`", "``") + "`"


def literal(text: object) -> str:
    return "'" + str(text).replace("'", "''") + "'"


def with_clause(options: dict[str, Any]) -> str:
    return "WITH (" + ", ".join(f"{literal(key)} = {literal(value)}" for key, value in options.items() if value is not None) + ")"


def definition(label: str, code: object, description: dict[str, Any], signature: dict[str, Any], **options: str) -> str:
    """Returns what follows the name in CREATE FUNCTION. It has the answers that the planner would ask a worker for."""
    try:
        pickled = dumps_code(code)
    except ImportError:  # cloudpickle is missing, and the message says what to do
        raise
    except Exception as error:
        raise TypeError(f"cannot pickle {label}: {error}. Create connections, files and locks in the function's open()") from error
    options |= {"weir.description": json.dumps(description), "weir.signatures": json.dumps({"*": signature})}
    if len(pickled) <= _MOST_INLINE_BYTES:
        options["code"] = base64.b64encode(pickled).decode()
    else:
        handle, options["weir.file"] = tempfile.mkstemp(".pickle", dir=engine().scratch())
        with os.fdopen(handle, "wb") as file:
            file.write(pickled)
    return f"AS {literal(label)} LANGUAGE PYTHON {with_clause(options)}"


def add_file(config: Configuration, inherited: str, key: str, path: str, suffix: str | None = None) -> None:
    """Appends ``path#suffix`` to a list of files. inherited is the setting's value so far."""
    path = os.path.abspath(os.fspath(path).removeprefix("file://"))
    os.stat(path)  # raises if it is missing
    if "," in path or "#" in path:
        raise ValueError(f"the path of a shipped file cannot have a comma or #: {path}")
    config.set_string(key, ",".join(filter(None, [inherited, f"{path}#{suffix}" if suffix else path])))
