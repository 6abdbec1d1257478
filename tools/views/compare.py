"""The comparison of two results, also where SQL leaves a part of them open."""

import json
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from decimal import Context

from schema import Connection

Form = Callable[[str], str]  # maps the values that count as equal to the same text


def rounded(digits: int) -> Form:
    context = Context(prec=digits)
    return lambda text: text if text == "NULL" else format(context.normalize(context.plus(context.create_decimal(text))), "f")


def elements(form: Form) -> Form:
    return lambda text: ",".join(form(element) for element in text.strip("{}").split(",") if element)


def document(text: str) -> str:
    def number(digits: str) -> str:
        return "#" + rounded(1000)(digits)

    return json.dumps(json.loads(text, parse_float=number, parse_int=number))


# By the OID of PostgreSQL's type. The manual allows further zeros at the end of a numeric, and other last digits in a float.
FORMS: dict[int, Form] = {114: document, 3802: document, 700: rounded(5), 701: rounded(11), 1700: rounded(1000)}
FORMS |= {1021: elements(FORMS[700]), 1022: elements(FORMS[701]), 1231: elements(FORMS[1700])}


@dataclass(frozen=True)
class Result:
    names: list[str]
    types: list[int]
    rows: list[list[str | None]]

    def bag(self, forms: dict[int, Form]) -> Counter[tuple[str | None, ...]]:
        return Counter(tuple(None if (text := row[i]) is None else form(text) for i, form in forms.items()) for row in self.rows)

    def forms(self) -> dict[int, Form]:
        return {i: FORMS.get(oid, str) for i, oid in enumerate(self.types)}


def read(db: Connection, view: str) -> Result:
    cursor = db.execute(f"SELECT * FROM {view}")
    raw, columns = cursor.pgresult, cursor.description or []
    assert raw is not None
    values = ([raw.get_value(row, i) for i in range(raw.nfields)] for row in range(raw.ntuples))
    rows = [[None if value is None else bytes(value).decode() for value in row] for row in values]
    return Result([c.name for c in columns], [c.type_code for c in columns], rows)


def unordered(form: Form) -> Form:
    return lambda text: "".join(sorted(form(text)))


def determined(answers: Sequence[Result]) -> dict[int, Form]:
    """Returns the columns in which all of PostgreSQL's answers agree, if need be apart from the order within a value."""
    forms: dict[int, Form] = {}
    for i, exact in answers[0].forms().items():
        for form in (exact, unordered(exact)):
            first = answers[0].bag(forms | {i: form})
            if all(answer.bag(forms | {i: form}) == first for answer in answers[1:]):
                forms[i] = form
                break
    return forms


def difference(want: Result, got: Result, forms: dict[int, Form]) -> str:
    """Describes a row that differs in the given columns, or returns ""."""
    if want.names != got.names:
        return f"the columns are {got.names}, not {want.names}"
    missing, extra = want.bag(forms) - got.bag(forms), got.bag(forms) - want.bag(forms)
    if not missing and not extra:
        return ""
    row = next(iter(missing or extra))
    counts = f"{missing.total()} of {len(want.rows)} rows are missing, and {extra.total()} are extra"
    if not missing or not extra:
        return f"{counts}: {row}"
    nearest = min(extra, key=lambda other: sum(x != y for x, y in zip(row, other, strict=True)))
    return f"{counts}: " + "; ".join(f"{want.names[i]} is {y!r}, not {x!r}" for i, x, y in zip(forms, row, nearest, strict=True) if x != y)
