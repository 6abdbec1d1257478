import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;

/** Prints what reaches another chain from an operator that emits before every barrier, in three modes, and what a sink has flushed. */
public class Tallies {
    static class Tally extends AbstractStreamOperator<Long> implements OneInputStreamOperator<Long, Long> {
        private long sum;

        @Override
        public void processElement(StreamRecord<Long> record) {
            sum += record.getValue();
        }

        @Override
        public void prepareSnapshotPreBarrier(long checkpoint) {
            finish();
        }

        @Override
        public void finish() {
            output.collect(new StreamRecord<>(sum));
            sum = 0;
        }
    }

    static class Total extends AbstractStreamOperator<Long> implements OneInputStreamOperator<Long, Long> {
        private long sum;
        private int finishes;
        private boolean afterwards;

        @Override
        public void processElement(StreamRecord<Long> record) {
            sum += record.getValue();
            afterwards |= finishes > 0;
        }

        @Override
        public void finish() {
            finishes++;
        }

        @Override
        public void close() {
            System.out.println(getOperatorName() + ": " + sum + ", finished " + finishes + " times, records afterwards " + afterwards);
        }
    }

    /** Leaves its last flush to the last checkpoint, if there are checkpoints. */
    static class Buffers extends AbstractStreamOperator<Long> implements OneInputStreamOperator<Long, Long> {
        private long buffered;
        private long flushed;

        @Override
        public void processElement(StreamRecord<Long> record) {
            buffered += record.getValue();
        }

        @Override
        public void prepareSnapshotPreBarrier(long checkpoint) {
            flushed = buffered;
        }

        @Override
        public void finish() {
            flushed = Legacy.checkpointing(getRuntimeContext()) ? flushed : buffered;
        }

        @Override
        public void close() {
            System.out.println(getOperatorName() + ": flushed " + flushed);
        }
    }

    public static void main(String[] args) throws Exception {
        for (String mode : new String[] {"checkpoints", "none", "batch"}) {
            var env = StreamExecutionEnvironment.getExecutionEnvironment(Oracle.settings()).setParallelism(2);
            if (mode.equals("checkpoints")) {
                env.enableCheckpointing(100);
            } else if (mode.equals("batch")) {
                env.setRuntimeMode(RuntimeExecutionMode.BATCH);
            }
            env.fromSequence(1, 1000).transform("tally", Types.LONG, new Tally())
                .transform(mode, Types.LONG, new Total()).setParallelism(1);
            env.fromSequence(1, 1000).transform(mode, Types.LONG, new Buffers()).setParallelism(1);
            env.execute();
        }
    }
}
