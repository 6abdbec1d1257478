package weir.jars;

import java.io.IOException;
import java.io.Serializable;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.flink.api.common.ExecutionConfig;
import org.apache.flink.api.common.functions.AggregateFunction;
import org.apache.flink.api.java.ClosureCleaner;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.jobgraph.tasks.TaskOperatorEventGateway;
import org.apache.flink.runtime.operators.coordination.CoordinationRequest;
import org.apache.flink.runtime.operators.coordination.CoordinationResponse;
import org.apache.flink.runtime.operators.coordination.OperatorEvent;
import org.apache.flink.runtime.taskexecutor.GlobalAggregateManager;
import org.apache.flink.util.ExceptionUtils;
import org.apache.flink.util.IOUtils;
import org.apache.flink.util.InstantiationUtil;
import org.apache.flink.util.SerializedThrowable;
import org.apache.flink.util.SerializedValue;

/** A subtask's requests to the job's coordinator. Any thread may make one, and wait for its response: see calls.go. */
final class Requests implements TaskOperatorEventGateway, GlobalAggregateManager, AutoCloseable {
    record Event(OperatorID to, SerializedValue<OperatorEvent> event) implements Serializable {}

    record Question(OperatorID to, SerializedValue<CoordinationRequest> request) implements Serializable {}

    record Update(String name, Object value, AggregateFunction<?, ?, ?> function) implements Serializable {}

    /** failure is null unless the request has failed. */
    private record Response(Object value, SerializedThrowable failure) implements Serializable {}

    private record Pending(Requests owner, CompletableFuture<Object> response) {}

    private static final AtomicLong TICKETS = new AtomicLong();
    private static final Map<Long, Pending> PENDING = new ConcurrentHashMap<>();

    /** Runs what may block, such as the callbacks of responses. */
    final ExecutorService threads = Executors.newCachedThreadPool();
    private final ClassLoader loader;
    private final Wire.Writer sender;
    private final Consumer<Throwable> failTask;

    Requests(ClassLoader loader, Wire.Writer sender, Consumer<Throwable> failTask) {
        this.loader = loader;
        this.sender = sender;
        this.failTask = failTask;
    }

    @Override
    public void sendOperatorEventToCoordinator(OperatorID to, SerializedValue<OperatorEvent> event) {
        ask(new Event(to, event)).exceptionally(failure -> {
            failTask.accept(failure);
            return null;
        });
    }

    @Override
    public CompletableFuture<CoordinationResponse> sendRequestToCoordinator(OperatorID to, SerializedValue<CoordinationRequest> request) {
        return ask(new Question(to, request)).thenApply(CoordinationResponse.class::cast);
    }

    @Override
    @SuppressWarnings("unchecked")
    public <I, A, O> O updateGlobalAggregate(String name, Object value, AggregateFunction<I, A, O> function) throws IOException {
        ClosureCleaner.clean(function, ExecutionConfig.ClosureCleanerLevel.RECURSIVE, true);
        try {
            return (O) ask(new Update(name, value, function)).get();
        } catch (ExecutionException | InterruptedException e) {
            throw new IOException("cannot update the global aggregate \"" + name + "\"", e);
        }
    }

    private CompletableFuture<Object> ask(Serializable request) {
        long ticket = TICKETS.incrementAndGet();
        CompletableFuture<Object> response = new CompletableFuture<>();
        PENDING.put(ticket, new Pending(this, response));
        try {
            if (threads.isShutdown()) {
                throw stopped();
            }
            sender.write(event(Protocol.EVENT_REQUEST, ticket, request));
        } catch (IOException | RejectedExecutionException e) {
            PENDING.remove(ticket);
            response.completeExceptionally(e);
        }
        return response;
    }

    private static IOException stopped() {
        return new IOException("the subtask has stopped before the job's coordinator has responded");
    }

    private static DataOutputSerializer event(int kind, long ticket, Object content) throws IOException {
        DataOutputSerializer event = Wire.buffer();
        event.writeByte(kind);
        new Protocol.Ticketed(ticket, InstantiationUtil.serializeObject(content)).write(event);
        return event;
    }

    /** Returns the event with which the coordinator responds. failure may be null. */
    static DataOutputSerializer response(long ticket, Object value, Throwable failure) throws IOException {
        SerializedThrowable thrown = failure == null ? null : new SerializedThrowable(ExceptionUtils.stripCompletionException(failure));
        return event(Protocol.EVENT_RESPONSE, ticket, new Response(value, thrown));
    }

    void complete(Protocol.Ticketed received) throws IOException, ClassNotFoundException {
        Response response = InstantiationUtil.deserializeObject(received.content(), loader);
        threads.execute(() -> {
            Pending pending = PENDING.remove(received.ticket());
            if (pending != null && response.failure == null) {
                pending.response.complete(response.value);
            } else if (pending != null) {
                pending.response.completeExceptionally(response.failure.deserializeError(loader));
            }
        });
    }

    /** Fails the open requests, and all later ones. */
    @Override
    public void close() {
        threads.shutdownNow();
        PENDING.forEach((ticket, pending) -> {
            if (pending.owner == this && PENDING.remove(ticket) != null) {
                pending.response.completeExceptionally(stopped());
            }
        });
    }

    /** The second session of a subtask. */
    static final class Listener implements Session {
        private final Wire wire;
        /** Is null if the subtask has failed meanwhile, which its own session reports. */
        private Requests requests;

        Listener(Wire wire) {
            this.wire = wire;
        }

        @Override
        public void handle(int op, DataInputDeserializer in) throws Exception {
            if (op == Protocol.OP_LISTEN) {
                Pending first = PENDING.get(in.readLong());
                requests = first == null ? null : first.owner;
            } else if (requests != null && !requests.threads.isShutdown()) {
                requests.complete(Protocol.Ticketed.read(in));
            }
            wire.done(Wire.buffer());
        }

        @Override
        public void close() {
            IOUtils.closeQuietly(requests);
        }
    }
}
