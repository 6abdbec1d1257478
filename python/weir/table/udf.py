"""Functions in Python for SQL and the Table API."""

from __future__ import annotations

import abc
import functools
import inspect
from collections.abc import Callable, Iterable, Sequence
from typing import Any, Generic, TypeVar, Union

from weir._context import TaskContext
from weir._shipping import definition
from weir._unsupported import UnsupportedError
from weir._worker.functions import Code
from weir.table.expression import Expression, function_call
from weir.table.types import DataType, RowType, parse_type, sql_of

__all__ = [
    "AggregateFunction",
    "FunctionContext",
    "ScalarFunction",
    "TableAggregateFunction",
    "TableFunction",
    "udaf",
    "udf",
    "udtaf",
    "udtf",
]

T = TypeVar("T")
ACC = TypeVar("ACC")
OneType = Union[DataType, str]
ManyTypes = Union[OneType, Sequence[OneType]]

FunctionContext = TaskContext


class UserDefinedFunction:
    """Each subtask has its own copy of the object, and calls open before the first row."""

    def open(self, function_context: FunctionContext) -> None:
        """Creates what cannot be pickled, such as connections."""

    def close(self) -> None:
        """Releases what open has created. It is not called if the worker is killed."""

    def is_deterministic(self) -> bool:
        return True


class ScalarFunction(UserDefinedFunction, abc.ABC):
    @abc.abstractmethod
    def eval(self, *args: Any) -> Any:
        """Returns the value for one row."""


class TableFunction(UserDefinedFunction, abc.ABC):
    @abc.abstractmethod
    def eval(self, *args: Any) -> Any:
        """Yields or returns the rows for one row."""


class ImperativeAggregateFunction(UserDefinedFunction, abc.ABC, Generic[T, ACC]):
    """The accumulator is pickled, so its declared type is not used. Neither is ``merge``."""

    @abc.abstractmethod
    def create_accumulator(self) -> ACC:
        """Returns the accumulator of no rows."""

    @abc.abstractmethod
    def accumulate(self, accumulator: ACC, *args: Any) -> None:
        """Changes the accumulator in place."""

    def retract(self, accumulator: ACC, *args: Any) -> None:
        """Undoes accumulate. Updating input and bounded OVER frames need it."""
        raise NotImplementedError(f"{type(self).__name__} has no method retract")

    def get_result_type(self) -> OneType:
        raise TypeError(f"{type(self).__name__} needs a result type: pass result_type, or define get_result_type")


class AggregateFunction(ImperativeAggregateFunction[T, ACC]):
    @abc.abstractmethod
    def get_value(self, accumulator: ACC) -> T:
        """Returns the result, and leaves the accumulator unchanged."""


class TableAggregateFunction(ImperativeAggregateFunction[T, ACC]):
    @abc.abstractmethod
    def emit_value(self, accumulator: ACC) -> Iterable[T]:
        """Yields the rows of the result."""


def _listed(types: ManyTypes) -> list[OneType]:
    return list(types.field_types()) if isinstance(types, RowType) else [types] if isinstance(types, (DataType, str)) else list(types)


class UserDefinedFunctionWrapper:
    """A function with its types. Calling it gives an expression."""

    def __init__(
        self,
        kind: str,
        func: Any,
        input_types: ManyTypes | None,
        result: OneType | None,
        deterministic: bool | None,
        name: str | None,
        func_type: str,
    ) -> None:
        is_object = isinstance(func, UserDefinedFunction)
        if inspect.isclass(func) or not (is_object or callable(func)):
            raise TypeError(f"Invalid function: expected a function or an instance, not {func!r}")
        if inspect.iscoroutinefunction(func):
            raise UnsupportedError("an async function", "define it with def")
        if func_type not in ("general", "pandas"):
            raise ValueError(f"The func_type must be general or pandas, not {func_type}")
        if kind.endswith("aggregate") and isinstance(func, ImperativeAggregateFunction):
            result = func.get_result_type() if result is None else result
        elif kind.endswith("aggregate") and func_type == "general":
            raise TypeError("an aggregate must be an AggregateFunction, or have func_type='pandas'")
        if not isinstance(result, (DataType, str)):
            raise TypeError(f"Invalid returnType: expected a DataType or a string, not {result!r}")
        if deterministic is not None and is_object and deterministic != func.is_deterministic():
            raise ValueError(f"Inconsistent deterministic: {deterministic} and {func.is_deterministic()}")
        self._kind, self._func, self._pandas, self._result = kind, func, func_type == "pandas", sql_of(result)
        self._inputs = None if input_types is None else [sql_of(t) for t in _listed(input_types)]
        self._deterministic = func.is_deterministic() if is_object else deterministic is not False
        self._name: str = name or getattr(func, "__name__", type(func).__name__)

    def __call__(self, *args: Any) -> Expression:
        return function_call(self, *args)

    def alias(self, *alias_names: str) -> Expression:
        return function_call(self).alias(*alias_names)

    def _code(self) -> Code:
        return Code(self._kind, self._func, self._pandas)

    def _description(self) -> dict[str, Any]:
        retracts = self._pandas or getattr(type(self._func), "retract", None) is not ImperativeAggregateFunction.retract
        return {"kind": self._kind, "volatile": not self._deterministic, "retracts": retracts, "vectorized": self._pandas}

    def _signature(self) -> dict[str, Any]:
        inputs = self._inputs and [t.removesuffix(" NOT NULL") for t in self._inputs]  # Python gets None rather than no call
        return {"arguments": inputs, "result": self._result}

    def _definition(self, row_input: bool = False) -> str:
        signature = self._signature() | ({"arguments": None} if row_input else {})
        return definition(self._name, self._code(), self._description(), signature)


def _wrap(kind: str, f: Any, *arguments: Any) -> Any:
    """Returns the wrapper, or a decorator if there is no function yet."""
    if f is None:
        return lambda function: _wrap(kind, function, *arguments)
    return UserDefinedFunctionWrapper(kind, f, *arguments)


def udf(
    f: Callable[..., Any] | ScalarFunction | None = None,
    input_types: ManyTypes | None = None,
    result_type: OneType | None = None,
    deterministic: bool | None = None,
    name: str | None = None,
    func_type: str = "general",
    udf_type: str | None = None,
) -> Any:
    """Makes a scalar function. With ``func_type="pandas"`` it takes and returns Series. udf_type is that option in PyFlink 1."""
    return _wrap("scalar", f, input_types, result_type, deterministic, name, udf_type or func_type)


def udtf(
    f: Callable[..., Any] | TableFunction | None = None,
    input_types: ManyTypes | None = None,
    result_types: ManyTypes | None = None,
    deterministic: bool | None = None,
    name: str | None = None,
) -> Any:
    """Makes a table function. Its columns are f0, f1 and so on, unless result_types is one ROW."""
    result = result_types
    if result is not None and not (isinstance(result, (DataType, str)) and isinstance(parse_type(result), RowType)):
        result = "ROW<" + ", ".join(f"f{i} {sql_of(t)}" for i, t in enumerate(_listed(result))) + ">"
    return _wrap("table", f, input_types, result, deterministic, name, "general")


def _aggregate(
    kind: str,
    f: Any = None,
    input_types: ManyTypes | None = None,
    result_type: OneType | None = None,
    accumulator_type: OneType | None = None,
    deterministic: bool | None = None,
    name: str | None = None,
    func_type: str = "general",
) -> Any:
    return _wrap(kind, f, input_types, result_type, deterministic, name, func_type)


udaf = functools.partial(_aggregate, "aggregate")
udtaf = functools.partial(_aggregate, "table_aggregate")
