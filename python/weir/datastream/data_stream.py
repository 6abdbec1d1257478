"""Streams of Python objects, and their operators."""

from __future__ import annotations

import base64
import functools
import itertools
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, TypeVar

from weir._pickling import loads
from weir._results import Rows
from weir._unsupported import Partial, UnsupportedError, note
from weir.common.execution_config import ExecutionConfig
from weir.common.time import Span, milliseconds_of
from weir.common.typeinfo import PICKLED, RowTypeInfo, TypeInformation
from weir.common.watermark_strategy import WatermarkStrategy
from weir.datastream import _operators as operators
from weir.datastream import _windowing as windowing
from weir.datastream._operators import Either, Operator, method
from weir.datastream._plan import Node, Planner, upstream
from weir.datastream._stage import KeyedTail, Tail
from weir.datastream.connectors.base import PrintSink, Sink
from weir.datastream.output_tag import OutputTag
from weir.datastream.window import CountSlidingWindowAssigner, _Assigner

if TYPE_CHECKING:  # in PyFlink's API, a stream and its environment name each other
    from weir.datastream.stream_execution_environment import StreamExecutionEnvironment

__all__ = ["AllWindowedStream", "ConnectedStreams", "DataStream", "DataStreamSink", "KeyedStream", "WindowedStream"]

_Self = TypeVar("_Self", bound="_Configurable")

# rebalance spreads records by so many keys.
_REBALANCE_KEYS = 1 << 10


def declared(output_type: Any, default: TypeInformation = PICKLED) -> TypeInformation:
    output_type = RowTypeInfo(output_type) if isinstance(output_type, list) else output_type
    if output_type is not None and not isinstance(output_type, TypeInformation):
        raise TypeError(f"expected a type such as Types.STRING(), not {output_type!r}")
    return output_type or default


class _Configurable(Partial):
    _node: Node

    def name(self: _Self, name: str) -> _Self:
        self._node.name = name
        return self

    def uid(self: _Self, uid: str) -> _Self:
        """Names the state of a source, a sink or a keyed operator in savepoints."""
        self._node.uid = uid
        return self

    def set_parallelism(self: _Self, parallelism: int) -> _Self:
        if parallelism < 1:
            raise ValueError(f"the parallelism must be at least 1, not {parallelism}")
        self._node.parallelism = parallelism
        return self

    def set_description(self: _Self, description: str = "") -> _Self:
        """These hints do not affect results. Weir decides on chains and slots itself."""
        return self

    disable_chaining = start_new_chain = set_description

    def slot_sharing_group(self: _Self, slot_sharing_group: str) -> _Self:
        return self

    def set_max_parallelism(self: _Self, max_parallelism: int) -> _Self:
        note("set_max_parallelism of an operator has no effect: all operators of a job have the same")
        return self

    def set_buffer_timeout(self: _Self, timeout_millis: int) -> _Self:
        note("set_buffer_timeout of an operator has no effect: set it on the environment, for the whole job")
        return self


class DataStreamSink(_Configurable):
    def __init__(self, source: Node, sink: Sink) -> None:
        self._node, self._sink = Node([source]), sink


class DataStream(_Configurable):
    def __init__(self, env: StreamExecutionEnvironment, node: Node, key: KeyedTail | None = None) -> None:
        self._env, self._node, self._key = env, node, key

    def _then(self, operator: Operator, output_type: Any, default: TypeInformation = PICKLED) -> DataStream:
        node = Node([self._node], declared(output_type, default), operator, self._key)
        if operator.label not in ("collection", "timestamps", "rebalance"):
            self._env._operators[node] = False
        return DataStream(self._env, node)

    def get_type(self) -> TypeInformation:
        return self._node.type

    def get_name(self) -> str:
        return self._node.name

    def get_execution_environment(self) -> StreamExecutionEnvironment:
        return self._env

    def get_execution_config(self) -> ExecutionConfig:
        return self._env.get_config()

    def force_non_parallel(self) -> DataStream:
        return self.set_parallelism(1)

    def map(self, func: Any, output_type: Any = None) -> DataStream:
        return self._then(operators.Map(method(func, "map"), func), output_type)

    def flat_map(self, func: Any, output_type: Any = None, result_type: Any = None) -> DataStream:
        return self._then(operators.FlatMap(method(func, "flat_map"), func), output_type or result_type)

    def filter(self, func: Any) -> DataStream:
        return self._then(operators.Filter(method(func, "filter"), func), self._node.type)

    def process(self, func: Any, output_type: Any = None) -> DataStream:
        if isinstance(func, type) or not hasattr(func, "process_element"):
            raise TypeError(f"expected an instance of ProcessFunction or KeyedProcessFunction, not {func!r}")
        return self._then(operators.Process(func.process_element, func), output_type)

    def project(self, *field_indexes: int) -> DataStream:
        source: Any = self._node.type
        projected = type(source)([source.get_field_types()[i] for i in field_indexes])
        return self.map(lambda record: tuple(record[i] for i in field_indexes), projected)

    def key_by(self, key_selector: Any, key_type: Any = None, key_type_info: Any = None) -> KeyedStream:
        return KeyedStream(self._env, self._node, KeyedTail(key_selector))

    def union(self, *streams: DataStream) -> DataStream:
        if other := next((s for s in streams if s._node.type != self._node.type), None):
            raise TypeError(f"cannot union streams of different types: {self._node.type} and {other._node.type}")
        return DataStream(self._env, Node([stream._node for stream in (self, *streams)], self._node.type))

    def connect(self, ds: DataStream) -> ConnectedStreams:
        return ConnectedStreams(self, ds)

    def rebalance(self) -> DataStream:
        """Spreads the records evenly over the subtasks of the next operator."""
        turn = [0]

        def next_key(value: object) -> int:
            turn[0] = (turn[0] + 1) % _REBALANCE_KEYS
            return turn[0]

        passing = operators.Map(lambda value: value)
        passing.label = "rebalance"
        return self.key_by(next_key)._then(passing, self._node.type)

    shuffle = rescale = rebalance

    def forward(self) -> DataStream:
        return DataStream(self._env, self._node)

    def assign_timestamps_and_watermarks(self, watermark_strategy: WatermarkStrategy) -> DataStream:
        s = watermark_strategy
        if s._alignment:
            note("with_watermark_alignment has no effect in assign_timestamps_and_watermarks: pass the strategy to from_source")
        return self.forward()._then(operators.AssignTimestamps(s._timestamp_assigner, s._delay, s._idleness), self._node.type)

    def window_all(self, window_assigner: Any) -> AllWindowedStream:
        return WindowedStream(self.key_by(lambda value: 0), window_assigner, keyed=False)

    def get_side_output(self, output_tag: OutputTag) -> DataStream:
        if self._node.operator is None:
            raise TypeError("only the result of a process function or of a window has side outputs")
        if (known := self._node.side_outputs.setdefault(output_tag.tag_id, output_tag.type_info)) != output_tag.type_info:
            raise TypeError(f"the side output {output_tag.tag_id!r} has two types: {known} and {output_tag.type_info}")
        return DataStream(self._env, Node([self._node], output_tag.type_info, tag=output_tag.tag_id))

    def sink_to(self, sink: Sink) -> DataStreamSink:
        if not isinstance(sink, Sink):
            raise UnsupportedError(f"the sink {type(sink).__name__}", "use FileSink, KafkaSink, JdbcSink, print, or a table of SQL")
        self._env._sinks.append(DataStreamSink(self._node, sink))
        return self._env._sinks[-1]

    def add_sink(self, sink_func: Sink) -> DataStreamSink:
        return self.sink_to(sink_func)

    def print(self, sink_identifier: str | None = None) -> DataStreamSink:
        return self.sink_to(PrintSink(sink_identifier))

    def execute_and_collect(self, job_execution_name: str | None = None, limit: int | None = None) -> Any:
        """Runs this stream on the client, without the sinks. Returns an iterator of its records, or with a limit a list."""
        session = self._env._session_for([self._node])
        for node in upstream([self._node]):
            self._env._operators.pop(node, None)
        if self._env._sinks or not all(self._env._operators.values()):
            note("execute_and_collect runs only its own stream: call env.execute for the other operators and sinks")
        records = CloseableIterator(session.execute(Planner(session, [self._node]).query(self._node, Tail())).rows)
        if limit is None:
            return records
        with records:
            return list(itertools.islice(records, limit))


class CloseableIterator(Iterator[Any]):
    """Closing it cancels the job."""

    def __init__(self, rows: Rows) -> None:
        self._rows = rows

    def __next__(self) -> Any:
        _kind, pickled, _timestamp = next(self._rows)
        return loads(base64.b64decode(pickled))

    next = __next__

    def close(self) -> None:
        self._rows.close()

    def __enter__(self) -> CloseableIterator:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


class _Reducible(Partial):
    def reduce(self, func: Any) -> DataStream:
        raise NotImplementedError

    def _by_field(self, kind: str, position: int | str = 0, **named: int | str) -> DataStream:
        return self.reduce(operators.FieldReducer(kind, next(iter(named.values()), position)))

    sum = functools.partialmethod(_by_field, "sum")
    min = functools.partialmethod(_by_field, "min")
    max = functools.partialmethod(_by_field, "max")
    min_by = functools.partialmethod(_by_field, "min_by")
    max_by = functools.partialmethod(_by_field, "max_by")


class KeyedStream(DataStream, _Reducible):
    """The next operator has state and timers for each key."""

    def reduce(self, func: Any) -> DataStream:
        return self._then(operators.Reduce(func), self._node.type)

    def window(self, window_assigner: Any) -> WindowedStream:
        return WindowedStream(self, window_assigner)

    def count_window(self, size: int, slide: int = 0) -> WindowedStream:
        return WindowedStream(self, CountSlidingWindowAssigner(size, slide or size))


class WindowedStream(Partial):
    def __init__(self, stream: KeyedStream, assigner: Any, keyed: bool = True) -> None:
        if not isinstance(assigner, (_Assigner, CountSlidingWindowAssigner)):
            raise UnsupportedError(f"the window assigner {type(assigner).__name__}", "use a process function with timers")
        self._stream, self._assigner, self._keyed, self._lateness = stream, assigner, keyed, 0
        self._late_tag: OutputTag | None = None

    def get_execution_environment(self) -> StreamExecutionEnvironment:
        return self._stream._env

    def get_input_type(self) -> TypeInformation:
        return self._stream.get_type()

    def allowed_lateness(self, time_ms: Span) -> WindowedStream:
        if (lateness := milliseconds_of(time_ms)) < 0:
            raise ValueError("the allowed lateness must not be negative")
        self._lateness = lateness if getattr(self._assigner, "_event_time", False) else 0
        return self

    def side_output_late_data(self, output_tag: OutputTag) -> WindowedStream:
        self._late_tag = output_tag
        return self

    def _windows(self, holder: windowing.Buffering, function: Any, output_type: Any, default: TypeInformation = PICKLED) -> DataStream:
        kind = windowing.TimeWindows if isinstance(self._assigner, _Assigner) else windowing.CountWindows
        return self._stream._then(kind(self._assigner, holder, function, self._keyed, self._lateness, self._late_tag), output_type, default)

    def reduce(self, reduce_function: Any, window_function: Any = None, output_type: Any = None) -> DataStream:
        default = self._stream._node.type if window_function is None else PICKLED
        return self._windows(windowing.Reducing(reduce_function), window_function, output_type, default)

    def aggregate(
        self, aggregate_function: Any, window_function: Any = None, accumulator_type: Any = None, output_type: Any = None
    ) -> DataStream:
        return self._windows(windowing.Aggregating(aggregate_function), window_function, output_type)

    def apply(self, window_function: Any, output_type: Any = None, result_type: Any = None) -> DataStream:
        return self._windows(windowing.Buffering(), window_function, output_type or result_type)

    def process(self, process_window_function: Any, output_type: Any = None, result_type: Any = None) -> DataStream:
        return self.apply(process_window_function, output_type, result_type)


AllWindowedStream = WindowedStream


class ConnectedStreams(Partial):
    """Two streams for one function. They run as the union of their records, each with the number of its stream."""

    def __init__(self, stream1: DataStream, stream2: DataStream) -> None:
        if not isinstance(stream2, DataStream):
            raise TypeError(f"connect takes a DataStream, not {stream2!r}")
        self.stream1, self.stream2 = stream1, stream2

    def key_by(self, key_selector1: Any, key_selector2: Any, key_type: Any = None) -> ConnectedStreams:
        return ConnectedStreams(self.stream1.key_by(key_selector1), self.stream2.key_by(key_selector2))

    def _then(self, operator: Operator, output_type: Any) -> DataStream:
        def numbered(number: int, stream: DataStream) -> DataStream:
            convert = stream._node.type._converter() or (lambda value: value)
            return stream.forward().map(lambda value: (number, None if value is None else convert(value)))

        if (self.stream1._key is None) != (self.stream2._key is None):
            raise TypeError("connected streams need a key on both sides or on neither: call key_by on the result of connect")
        both = numbered(0, self.stream1).union(numbered(1, self.stream2))
        if (first := self.stream1._key) and (second := self.stream2._key):
            both._key = KeyedTail(Either(first.call, second.call), *first.functions, *second.functions)
        return both._then(operator, output_type)

    def map(self, func: Any, output_type: Any = None) -> DataStream:
        return self._then(operators.Map(Either(func.map1, func.map2), func), output_type)

    def flat_map(self, func: Any, output_type: Any = None) -> DataStream:
        return self._then(operators.FlatMap(Either(func.flat_map1, func.flat_map2), func), output_type)

    def process(self, func: Any, output_type: Any = None) -> DataStream:
        return self._then(operators.Process(Either(func.process_element1, func.process_element2), func), output_type)
