package weir.jars;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.api.common.JobExecutionResult;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.JobStatus;
import org.apache.flink.api.common.accumulators.Accumulator;
import org.apache.flink.api.common.accumulators.AccumulatorHelper;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.runtime.client.JobCancellationException;
import org.apache.flink.runtime.client.JobExecutionException;
import org.apache.flink.runtime.operators.coordination.CoordinationRequestGateway;
import org.apache.flink.streaming.api.operators.collect.CollectCoordinationRequest;
import org.apache.flink.streaming.api.operators.collect.CollectCoordinationResponse;
import org.apache.flink.util.InstantiationUtil;
import org.apache.flink.util.OptionalFailure;
import org.apache.flink.util.concurrent.FutureUtils;

/** The JobClient of a job that was submitted to Weir. results.go answers its requests to the coordinator. */
final class RunningJob {
    private static final Wire.Writer NOTHING = out -> {};

    private final Client client;
    private final int number;
    private final JobID id;
    private final Map<Object, Planner.Place> collectors;
    private final long begun = System.currentTimeMillis();

    RunningJob(Client client, int number, JobID id, Map<Object, Planner.Place> collectors) {
        this.client = client;
        this.number = number;
        this.id = id;
        this.collectors = collectors;
    }

    JobClient asJobClient() {
        return Answers.of(JobClient.class, Map.of(
            "getJobID", id,
            "getJobStatus", now(args -> status()),
            "cancel", now(args -> cancel()),
            "triggerSavepoint", now(args -> savepoint((String) args[0], false, false)),
            "stopWithSavepoint", now(args -> savepoint((String) args[1], true, (boolean) args[0])),
            "getAccumulators", now(args -> accumulators(false)),
            "getJobExecutionResult", (Answers.Answer) args -> FutureUtils.supplyAsync(this::await, work -> new Thread(work).start()),
            "sendCoordinationRequest", now(args -> collect(collectors.get(args[0]), args[1]))), CoordinationRequestGateway.class);
    }

    /** Completes the future before it is returned, so that the call is made even if the program ends next. */
    static Answers.Answer now(Answers.Answer answer) {
        return args -> FutureUtils.supplyAsync(() -> answer.to(args), Runnable::run);
    }

    private JobStatus status() throws IOException {
        return switch (new String(client.call(Protocol.CALL_STATE, number, NOTHING), StandardCharsets.UTF_8)) {
            case "CREATED", "WAITING_FOR_SLOTS", "DEPLOYING" -> JobStatus.CREATED;
            case "FINISHED", "STOPPED" -> JobStatus.FINISHED;
            case "CANCELLING" -> JobStatus.CANCELLING;
            case "CANCELLED" -> JobStatus.CANCELED;
            case "RESTARTING" -> JobStatus.RESTARTING;
            case "FAILING" -> JobStatus.FAILING;
            case "FAILED" -> JobStatus.FAILED;
            default -> JobStatus.RUNNING;
        };
    }

    private Void cancel() throws IOException {
        client.call(Protocol.CALL_CANCEL, number, NOTHING);
        return null;
    }

    private String savepoint(String dir, boolean stop, boolean drain) throws IOException {
        return new String(client.call(Protocol.CALL_SAVEPOINT, number, out -> {
            Wire.writeText(out, dir == null ? "" : dir);
            out.writeBoolean(stop);
            out.writeBoolean(drain);
        }), StandardCharsets.UTF_8);
    }

    private JobExecutionResult await() throws IOException, JobExecutionException {
        String failure = null;
        try {
            boolean ended = false;
            while (!ended) {
                ended = client.call(Protocol.CALL_AWAIT, number, NOTHING).length > 0;
            }
        } catch (IOException e) {
            failure = e.getMessage();
        }
        if (status() == JobStatus.CANCELED) {
            throw new JobCancellationException(id, failure == null ? "the job was cancelled" : failure, null);
        } else if (failure != null) {
            throw new JobExecutionException(id, failure, Causes.of(failure, client.loader));
        }
        return new Result();
    }

    private DataInputDeserializer ask(Wire.Writer request) throws IOException {
        return new DataInputDeserializer(client.call(Protocol.CALL_COORDINATOR, number, request));
    }

    private Map<String, Object> accumulators(boolean complete) throws IOException, ClassNotFoundException {
        DataInputDeserializer in = ask(out -> out.writeByte(Protocol.EVENT_ACCUMULATORS));
        if (!in.readBoolean() && complete) {
            throw new IOException("the job was restarted after its last checkpoint");
        }
        Map<String, OptionalFailure<Accumulator<?, ?>>> merged = new HashMap<>();
        while (in.available() > 0) {
            byte[] part = Wire.readBytes(in);
            if (part.length > 0) {
                AccumulatorHelper.mergeInto(merged, InstantiationUtil.deserializeObject(part, client.loader));
            }
        }
        Map<String, Object> values = new HashMap<>();
        merged.forEach((name, accumulator) -> values.put(name, accumulator.getUnchecked().getLocalValue()));
        return values;
    }

    private CollectCoordinationResponse collect(Planner.Place sink, Object given) throws IOException {
        if (sink == null || !(given instanceof CollectCoordinationRequest request)) {
            throw client.refuse(Refusal.unsupported("a request from the program to an operator's coordinator"));
        }
        DataInputDeserializer in = status() != JobStatus.RUNNING ? new DataInputDeserializer() : ask(out -> {
            out.writeByte(Protocol.EVENT_COLLECT);
            out.writeShort(sink.vertex());
            out.writeShort(sink.step());
            out.writeLong(request.getOffset());
            Wire.writeText(out, request.getVersion());
        });
        return in.available() > 0 ? new CollectCoordinationResponse(in)
            : new CollectCoordinationResponse(request.getVersion(), -1, List.of());
    }

    /** Fetches the accumulators when they are used, so that other programs need neither them nor the right to read them. */
    private final class Result extends JobExecutionResult {
        private Map<String, Object> values;

        Result() {
            super(id, System.currentTimeMillis() - begun, Map.of());
        }

        @Override
        @SuppressWarnings("unchecked")
        public <T> T getAccumulatorResult(String name) {
            return (T) getAllAccumulatorResults().get(name);
        }

        @Override
        public synchronized Map<String, Object> getAllAccumulatorResults() {
            try {
                values = values == null ? accumulators(true) : values;
                return values;
            } catch (IOException | ClassNotFoundException e) {
                throw new IllegalStateException("cannot fetch the accumulators: " + e.getMessage(), e);
            }
        }
    }
}
