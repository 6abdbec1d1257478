"""The entry point of a DataStream program."""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum
from typing import Any

from weir._results import Result
from weir._session import MODE, Session
from weir._shipping import add_file, literal
from weir._unsupported import Partial, UnsupportedError, note
from weir.common.configuration import Configuration
from weir.common.execution_config import ExecutionConfig
from weir.common.job_client import JobClient, JobExecutionResult
from weir.common.typeinfo import TypeInformation
from weir.common.watermark_strategy import WatermarkStrategy
from weir.datastream import _plan as plan
from weir.datastream._operators import Elements
from weir.datastream._plan import Node
from weir.datastream.checkpoint_config import CheckpointConfig
from weir.datastream.checkpointing_mode import CheckpointingMode
from weir.datastream.connectors.base import DiscardingSink, Source
from weir.datastream.connectors.file_system import FileSource, StreamFormat
from weir.datastream.data_stream import DataStream, DataStreamSink
from weir.datastream.execution_mode import RuntimeExecutionMode
from weir.datastream.state_backend import StateBackend
from weir.util.exceptions import TableException

# A collection is read in at most so many parts, between which checkpoints can be taken.
_COLLECTION_PARTS = 1000


class TimeCharacteristic(Enum):
    """From PyFlink 1. In SQL the time attribute of a table selects the kind of time."""

    ProcessingTime = 0
    IngestionTime = 1
    EventTime = 2


class StreamExecutionEnvironment(Partial):
    """Creates streams and runs them. Its settings also apply to the table environments that are created from it."""

    def __init__(self, configuration: Configuration | None = None) -> None:
        self._config = Configuration(configuration)
        self._j_stream_execution_environment = self._config  # see util/java_utils.py
        self._forget()

    def _forget(self) -> None:
        """Clears what the next job would run."""
        self._sinks: list[DataStreamSink] = []
        self._operators: dict[Node, bool] = {}  # those with a function of the user, and whether a table reads them
        self._inserts: list[tuple[Session, str]] = []  # of attached statement sets

    @staticmethod
    def get_execution_environment(configuration: Configuration | None = None) -> StreamExecutionEnvironment:
        return StreamExecutionEnvironment(configuration)

    def _set(self, key: str, value: object) -> StreamExecutionEnvironment:
        self._config.set_string(key, value)
        return self

    def configure(self, configuration: Configuration) -> None:
        self._config.add_all(configuration)

    def set_parallelism(self, parallelism: int) -> StreamExecutionEnvironment:
        return self._set("parallelism.default", parallelism)

    def get_parallelism(self) -> int:
        return self._config.get_integer("parallelism.default", 1)

    def set_max_parallelism(self, max_parallelism: int) -> StreamExecutionEnvironment:
        return self._set("pipeline.max-parallelism", max_parallelism)

    def get_max_parallelism(self) -> int:
        return self.get_config().get_max_parallelism()

    def set_state_backend(self, state_backend: StateBackend) -> StreamExecutionEnvironment:
        self.configure(state_backend._config)
        return self

    def enable_changelog_state_backend(self, enabled: bool) -> StreamExecutionEnvironment:
        return self._set("state.changelog.enabled", enabled)

    def set_default_savepoint_directory(self, directory: str) -> StreamExecutionEnvironment:
        return self._set("execution.checkpointing.savepoint-dir", directory)

    def close(self) -> None:
        """Has nothing to release. Jobs keep running."""

    def set_runtime_mode(self, execution_mode: RuntimeExecutionMode) -> StreamExecutionEnvironment:
        return self._set(MODE, execution_mode.name)

    def set_stream_time_characteristic(self, characteristic: TimeCharacteristic) -> StreamExecutionEnvironment:
        return self._set("pipeline.time-characteristic", characteristic.name)

    def set_buffer_timeout(self, timeout_millis: int) -> StreamExecutionEnvironment:
        return self._set("execution.buffer-timeout.interval", f"{timeout_millis} ms")

    def disable_operator_chaining(self) -> StreamExecutionEnvironment:
        return self._set("pipeline.operator-chaining.enabled", False)

    def is_chaining_enabled(self) -> bool:
        return self._config.get_boolean("pipeline.operator-chaining.enabled", True)

    def get_checkpointing_mode(self) -> CheckpointingMode:
        return self.get_checkpoint_config().get_checkpointing_mode()

    def enable_checkpointing(self, interval: int, mode: CheckpointingMode | None = None) -> StreamExecutionEnvironment:
        config = self.get_checkpoint_config().set_checkpoint_interval(interval)
        if mode is not None:
            config.set_checkpointing_mode(mode)
        return self

    def get_checkpoint_config(self) -> CheckpointConfig:
        return CheckpointConfig(self._config)

    def get_checkpoint_interval(self) -> int:
        return self.get_checkpoint_config().get_checkpoint_interval()

    def add_jars(self, *jars_path: str) -> None:
        """Has no effect: connectors and formats are built in."""
        self._set("pipeline.jars", ";".join(jars_path))

    def add_classpaths(self, *classpaths: str) -> None:
        """Has no effect: connectors and formats are built in."""
        self._set("pipeline.classpaths", ";".join(classpaths))

    def set_python_executable(self, python_exec: str) -> None:
        self._set("python.executable", python_exec)

    def add_python_file(self, file_path: str) -> None:
        """Ships a module, a directory or a zip file, from which functions can import."""
        add_file(self._config, self._inherited("python.files"), "python.files", file_path)

    def add_python_archive(self, archive_path: str, target_dir: str | None = None) -> None:
        """Ships an archive, which is extracted in the working directory of the workers."""
        add_file(self._config, self._inherited("python.archives"), "python.archives", archive_path, target_dir)

    def set_python_requirements(self, requirements_file_path: str, requirements_cache_dir: str | None = None) -> None:
        """Makes pip install packages for the workers; with a cache directory, only from there."""
        add_file(self._config, "", "python.requirements", requirements_file_path, requirements_cache_dir)

    def _inherited(self, key: str) -> str:
        """Returns a setting, which may come from the command line."""
        return self._session_for([]).setting(key, "")

    def get_config(self) -> ExecutionConfig:
        return ExecutionConfig(self._config)

    def set_restart_strategy(self, restart_strategy_configuration: Configuration) -> None:
        self._config.add_all(restart_strategy_configuration)

    def from_collection(self, collection: Iterable[Any], type_info: TypeInformation | None = None) -> DataStream:
        elements = list(collection)
        size = len(elements) // _COLLECTION_PARTS + 1
        parts = ", ".join(f"({part})" for part in range(len(elements) // size + 1))
        numbers = Node([], source=plan.Source("value", query=f"SELECT part FROM (VALUES {parts}) AS parts (part)"))
        stream = DataStream(self, numbers)._then(Elements(elements, size), type_info)
        convert = stream.get_type()._converter()
        elements[:] = [convert(e) if convert and e is not None else e for e in elements]
        return stream

    def from_source(
        self, source: Source, watermark_strategy: WatermarkStrategy, source_name: str, type_info: TypeInformation | None = None
    ) -> DataStream:
        if not isinstance(source, Source):
            raise UnsupportedError(f"the source {type(source).__name__}", "use FileSource, KafkaSource, or a table of SQL")
        if watermark_strategy._alignment and not source._timed:
            note("with_watermark_alignment has no effect: only Kafka sources are aligned")
        nodes = [Node([], source._type, source=part._source(watermark_strategy), name=source_name) for part in source._parts()]
        stream = DataStream(self, nodes[0] if len(nodes) == 1 else Node(nodes, source._type))
        if source._timed or watermark_strategy._timestamp_assigner is None:
            return stream
        return stream.assign_timestamps_and_watermarks(watermark_strategy)

    def add_source(self, source_func: Source, source_name: str = "Custom Source", type_info: TypeInformation | None = None) -> DataStream:
        return self.from_source(source_func, WatermarkStrategy.no_watermarks(), source_name, type_info)

    def read_text_file(self, file_path: str, charset_name: str = "UTF-8") -> DataStream:
        return self.add_source(FileSource(StreamFormat.text_line_format(charset_name), file_path), "Text File")

    def _session_for(self, ends: list[Node]) -> Session:
        """Returns the session of the tables that some streams read, or else a new one."""
        sources = [node.source for node in plan.upstream(ends) if node.source]
        if tables := [source.table for source in sources if source.table is not None]:
            return tables[0]._session
        session = Session(Configuration(), self._config)
        if session.setting(MODE, "").upper() == "AUTOMATIC":
            session.own_settings.set_string(MODE, "BATCH" if all(source.bounded() for source in sources) else "STREAMING")
        return session

    def _loose_ends(self) -> list[Node]:
        """Returns the last operators of the streams without a sink. Flink runs them too, and programs rely on their effects."""
        pending = [node for node, in_table in self._operators.items() if not in_table]
        if not pending and not self._sinks and not self._inserts:
            pending = list(self._operators)
        read = set(plan.upstream([*(sink._node for sink in self._sinks), *(source for node in pending for source in node.inputs)]))
        return [node for node in pending if node not in read]

    def _statements(self) -> tuple[Session, str]:
        sinks = [*self._sinks, *(DataStreamSink(node, DiscardingSink()) for node in self._loose_ends())]
        if not sinks and not self._inserts:
            raise TableException("No operators defined in streaming topology: end a stream with print or sink_to before execute")
        ends = [sink._node.inputs[0] for sink in sinks]
        session = self._inserts[0][0] if self._inserts else self._session_for(ends)
        if any(other is not session for other, _ in self._inserts):
            raise TableException("the attached statement sets belong to different table environments")
        planner, inserts = plan.Planner(session, ends), "".join(f"{insert};\n" for _, insert in self._inserts)
        for sink, end in zip(sinks, ends):
            target = sink._sink._target(end.type)
            metadata = {name: f" METADATA FROM {literal(key)}" for name, key in target.metadata.items()}
            columns = [(name, sql + metadata.get(name, "")) for name, sql in target.tail.columns]
            options = target.options | {"sink.parallelism": sink._node.parallelism or None}
            table = planner.table(sink._node.uid, columns, options, "sink", target.clauses)
            inserts += f"INSERT INTO {table} {planner.query(end, target.tail)};\n"
        return session, f"STATEMENT SET BEGIN\n{inserts}END"

    def _submit(self, job_name: str | None) -> Result:
        try:
            session, statements = self._statements()
        finally:
            self._forget()
        config = session.own_settings
        before = config.get_string("pipeline.name", "")
        config.set_string("pipeline.name", job_name or session.setting("pipeline.name", "Flink Streaming Job"))
        try:
            return session.execute("EXECUTE " + statements)
        finally:
            config.set_string("pipeline.name", before) if before else config.remove_config("pipeline.name")

    def execute_async(self, job_name: str | None = None) -> JobClient:
        """Submits the operators and sinks that were added since the last job."""
        client = self._submit(job_name).client
        assert client is not None
        return client

    def execute(self, job_name: str | None = None) -> JobExecutionResult:
        """Is execute_async, and waits for the end of the job."""
        return self.execute_async(job_name)._wait()

    def get_execution_plan(self) -> str:
        """Returns the plan as EXPLAIN prints it."""
        session, statements = self._statements()
        return session.explain(statements)
