import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.InputSelectable;
import org.apache.flink.streaming.api.operators.InputSelection;
import org.apache.flink.streaming.api.operators.TwoInputStreamOperator;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;

/** Keeps a subclass in the state of a POJO, and writes it to the file of its argument. The test compiles further versions. */
public class Upgraded extends RichMapFunction<Long, Long> {
    public static class Base {
        public long id;
    }

    public static class Note extends Base {
        public String text = "version 1";
    }

    static class Selecting extends AbstractStreamOperator<Long> implements TwoInputStreamOperator<Long, Long, Long>, InputSelectable {
        @Override
        public void processElement1(StreamRecord<Long> record) {}

        @Override
        public void processElement2(StreamRecord<Long> record) {}

        @Override
        public InputSelection nextSelection() {
            return InputSelection.ALL;
        }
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
        var env = StreamExecutionEnvironment.getExecutionEnvironment();
        var numbers = env.addSource(new Habits.Locked()).keyBy(n -> 0).map(function).uid("notes");
        boolean selects = false;
        if (selects) {
            numbers.connect(numbers).transform("selecting", Types.LONG, new Selecting());
        } else {
            env.enableCheckpointing(500);
        }
        env.execute("upgraded");
    }
}
