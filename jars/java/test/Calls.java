import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import org.apache.flink.api.common.JobExecutionResult;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.JobListener;
import org.apache.flink.runtime.client.JobCancellationException;
import org.apache.flink.runtime.client.JobExecutionException;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.windowing.assigners.TumblingProcessingTimeWindows;
import org.apache.flink.util.ExceptionUtils;

/** A program that runs several jobs, and uses their results and their JobClient. */
public class Calls {
    static class Counting extends RichMapFunction<Long, String> {
        @Override
        public String map(Long n) {
            getRuntimeContext().getLongCounter("sum").add(n);
            return "x".repeat(1000) + n;
        }

        @Override
        public void close() {
            getRuntimeContext().getIntCounter("closed").add(1);
        }
    }

    static class Endless implements Legacy.Source<Long> {
        private volatile boolean running = true;

        @Override
        public void run(SourceContext<Long> ctx) throws InterruptedException {
            for (; running; Thread.sleep(5)) {
                ctx.collect(7L);
            }
        }

        @Override
        public void cancel() {
            running = false;
        }
    }

    static class Listener implements JobListener {
        JobClient last;

        @Override
        public void onJobSubmitted(JobClient job, Throwable failure) {
            last = job;
        }

        @Override
        public void onJobExecuted(JobExecutionResult result, Throwable failure) {
            System.out.println("result listener " + (failure != null));
        }
    }

    public static void main(String[] args) throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.createLocalEnvironment(2, Oracle.settings());
        Listener listener = new Listener();
        env.registerJobListener(listener);
        List<String> all = env.fromSequence(1, 10_000).map(new Counting()).executeAndCollect(1 << 20);
        System.out.println("result collected " + all.size() + " " + new HashSet<>(all).hashCode());
        JobExecutionResult result = listener.last.getJobExecutionResult().get();
        System.out.println("result accumulators " + result.getAccumulatorResult("sum") + " " + result.getAccumulatorResult("closed"));

        var firings = env.addSource(new Endless()).windowAll(TumblingProcessingTimeWindows.of(Duration.ofMillis(50))).reduce(Long::max)
            .collectAsync();
        JobClient job = env.executeAsync();
        System.out.println("result endless " + firings.next() + firings.next() + " " + job.getJobStatus().get());
        job.cancel().get();
        System.out.println("result cancelled " + job.getJobExecutionResult()
            .handle((none, e) -> ExceptionUtils.findThrowable(e, JobCancellationException.class).isPresent()).get());

        env.addSource(new Endless()).map(n -> n / (n - 7)).print();
        try {
            env.execute();
        } catch (JobExecutionException e) {
            System.out.println("result failed " + ExceptionUtils.stringifyException(e).contains("ArithmeticException: / by zero"));
        }
    }
}
