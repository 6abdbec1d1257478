import java.io.File;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.BoundedMultiInput;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.api.operators.TwoInputStreamOperator;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;

/**
 * Runs an operator whose second input waits until the end of the first has created the file of the argument. Then it prints the causes of
 * another job's failure.
 */
public class Sides {
    static class Ends extends AbstractStreamOperator<Long> implements TwoInputStreamOperator<Long, Long, Long>, BoundedMultiInput {
        private final List<Integer> ended = new ArrayList<>();
        private final File file;

        Ends(File file) {
            this.file = file;
        }

        @Override
        public void processElement1(StreamRecord<Long> record) {}

        @Override
        public void processElement2(StreamRecord<Long> record) {}

        @Override
        public void endInput(int input) throws Exception {
            ended.add(input);
            file.createNewFile();
        }

        @Override
        public void finish() {
            System.out.println("ended " + ended);
        }
    }

    /** Can have one input or two, and gets one. */
    static class Either extends Ends implements OneInputStreamOperator<Long, Long> {
        Either() {
            super(null);
        }

        @Override
        public void processElement(StreamRecord<Long> record) {
            System.out.println("one input " + record.getValue());
        }

        @Override
        public void endInput(int input) {}

        @Override
        public void finish() {}
    }

    static class Refused extends Exception {
        Refused(String message) {
            super(message);
        }
    }

    private static Long divide(Long n) throws Refused {
        try {
            return 7 / n;
        } catch (ArithmeticException e) {
            throw (Refused) new Refused("no: 7").initCause(e);
        }
    }

    public static void main(String[] args) throws Exception {
        var env = StreamExecutionEnvironment.getExecutionEnvironment();
        File file = new File(args[0]);
        env.fromSequence(1, 3).connect(env.fromSequence(1, 3).map(n -> {
            while (!file.exists()) {
                Thread.sleep(20);
            }
            return n;
        })).transform("sides", Types.LONG, new Ends(file));
        env.fromSequence(7, 7).transform("either", Types.LONG, new Either());
        env.execute();
        env.fromSequence(0, 0).map(Sides::divide);
        try {
            env.execute();
        } catch (Exception e) {
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                if (cause instanceof Refused || cause instanceof ArithmeticException) {
                    System.out.println("cause " + cause);
                }
            }
        }
    }
}
