import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** Keeps a subclass in the state of a POJO, and writes it to the file of its argument. The test compiles further versions. */
public class Upgraded extends RichMapFunction<Long, Long> {
    public static class Base {
        public long id;
    }

    public static class Note extends Base {
        public String text = "version 1";
    }

    private String file;

    @Override
    public Long map(Long n) throws Exception {
        var state = getRuntimeContext().getState(new ValueStateDescriptor<>("note", Base.class));
        if (state.value() == null) {
            state.update(new Note());
        }
        Files.writeString(Path.of(file), new Note().text + " has the state of " + ((Note) state.value()).text);
        return n;
    }

    public static void main(String[] args) throws Exception {
        Upgraded function = new Upgraded();
        function.file = args[0];
        var env = StreamExecutionEnvironment.getExecutionEnvironment().enableCheckpointing(500);
        env.addSource(new Habits.Locked()).keyBy(n -> 0).map(function).uid("notes");
        env.execute("upgraded");
    }
}
