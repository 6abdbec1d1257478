from pyflink.common import Duration, Encoder, Types, WatermarkStrategy
from pyflink.datastream import KeyedProcessFunction, StreamExecutionEnvironment
from pyflink.datastream.connectors.file_system import FileSink, FileSource, RollingPolicy, StreamFormat
from pyflink.datastream.state import ValueStateDescriptor


class Numbered(KeyedProcessFunction):
    def open(self, context):
        self.count = context.get_state(ValueStateDescriptor("count", Types.LONG()))

    def process_element(self, value, ctx):
        self.count.update((self.count.value() or 0) + 1)
        yield f"{value},$VERSION,{self.count.value()}"


env = StreamExecutionEnvironment.get_execution_environment()
source = FileSource.for_record_stream_format(StreamFormat.text_line_format(), "$DIR/in").monitor_continuously(Duration.of_millis(500))
sink = FileSink.for_row_format("$DIR/out", Encoder.simple_string_encoder())
sink = sink.with_rolling_policy(RollingPolicy.on_checkpoint_rolling_policy())
lines = env.from_source(source.build(), WatermarkStrategy.no_watermarks(), "files")
lines.key_by(lambda line: int(line) % 5).process(Numbered(), Types.STRING()).uid("counts").sink_to(sink.build())
env.execute_async("$NAME")
