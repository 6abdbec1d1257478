package weir.jars;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.functions.AggregateFunction;
import org.apache.flink.configuration.StateRecoveryOptions;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.metrics.groups.UnregisteredMetricsGroup;
import org.apache.flink.runtime.checkpoint.MasterState;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.messages.Acknowledge;
import org.apache.flink.runtime.metrics.groups.InternalOperatorCoordinatorMetricGroup;
import org.apache.flink.runtime.operators.coordination.CoordinationRequestHandler;
import org.apache.flink.runtime.operators.coordination.CoordinatorStore;
import org.apache.flink.runtime.operators.coordination.CoordinatorStoreImpl;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator;
import org.apache.flink.util.ExceptionUtils;
import org.apache.flink.util.FlinkException;
import org.apache.flink.util.IOUtils;
import org.apache.flink.util.InstantiationUtil;
import org.apache.flink.util.concurrent.FutureUtils;
import org.apache.flink.util.function.FunctionUtils;

/**
 * Runs the OperatorCoordinators of one attempt. They never see a subtask fail, because they restart with the job.
 * The reply to each request has the events and snapshots that they have made since the last one.
 */
final class Coordinators implements Session {
    /** Those of the GlobalAggregateManager. As on Flink, they are in no checkpoint, and outlast a restart in the same JVM. */
    private static final Map<String, Object> AGGREGATES = new ConcurrentHashMap<>();

    private final Wire wire;
    private final Bundle bundle;
    private final List<Hosted> all = new ArrayList<>();
    private final CoordinatorStore store = new CoordinatorStoreImpl();
    private int vertices;

    // The monitor guards these, and Hosted.saved.
    private final DataOutputSerializer out = Wire.buffer();
    /** The events of coordinators that have saved their state, until all have. */
    private final DataOutputSerializer held = Wire.buffer();
    /** The checkpoint that is being saved; 0 for none. */
    private long saving;
    private Throwable failure;

    private static final class Hosted {
        Planner.Place place;
        OperatorID id;
        OperatorCoordinator coordinator;
        byte[] saved;
    }

    Coordinators(Wire wire, Bundle bundle) {
        this.wire = wire;
        this.bundle = bundle;
    }

    @Override
    public void handle(int op, DataInputDeserializer in) throws Exception {
        if (op == Protocol.OP_START) {
            start(Protocol.StartRequest.read(in));
        }
        while (in.available() > 0) {
            switch (in.readByte()) {
                case Protocol.COORDINATE_EVENT -> deliver(Protocol.Envelope.read(in));
                case Protocol.COORDINATE_SNAPSHOT -> snapshot(in.readLong());
                case Protocol.COORDINATE_ENDED -> ended(Protocol.CheckpointEnd.read(in));
                default -> throw new IOException("unknown element");
            }
        }
        synchronized (this) {
            if (failure != null) {
                ExceptionUtils.rethrowException(failure);
            }
            wire.awake();
            wire.done(out);
        }
    }

    private void start(Protocol.StartRequest request) throws Exception {
        Graph graph = bundle.graph();
        Main.initializeFileSystems(graph.settings());
        FlinkSavepoint savepoint = bundle.savepoint(graph, request.fresh());
        vertices = graph.chains().size();
        Map<String, byte[]> states = new HashMap<>();
        for (DataInputDeserializer saved = new DataInputDeserializer(request.states()); saved.available() > 0;) {
            states.put(Wire.readText(saved), Wire.readBytes(saved));
        }
        for (int vertex = 0; vertex < vertices; vertex++) {
            for (int index = 0; index < graph.chains().get(vertex).size(); index++) {
                Graph.Step step = graph.chains().get(vertex).get(index);
                if (step.coordinator() == null) {
                    continue;
                }
                Hosted hosted = create(graph, new Planner.Place(vertex, index), step, request.parallelism().get(vertex));
                byte[] state = savepoint == null ? states.get(hosted.id.toHexString()) : savepoint.coordinatorState(step.savedAs());
                if (state != null && !MasterHook.isState(state)) {
                    hosted.coordinator.resetToCheckpoint(request.checkpoint(), state);
                }
                hosted.coordinator.start();
                for (int subtask = 0; subtask < request.parallelism().get(vertex); subtask++) {
                    hosted.coordinator.executionAttemptReady(subtask, 0, gateway(hosted, subtask));
                }
            }
        }
        List<MasterState> ofHooks = new ArrayList<>(savepoint == null ? List.of() : savepoint.hooks);
        for (byte[] state : states.values()) {
            ofHooks.addAll(MasterHook.states(state));
        }
        var hooks = all.stream().map(hosted -> hosted.coordinator).filter(MasterHook.class::isInstance).map(MasterHook.class::cast);
        MasterHook.restore(hooks.toList(), ofHooks, request, graph.settings().get(StateRecoveryOptions.SAVEPOINT_IGNORE_UNCLAIMED_STATE));
    }

    private Hosted create(Graph graph, Planner.Place place, Graph.Step step, int parallelism) throws Exception {
        OperatorCoordinator.Provider provider = InstantiationUtil.deserializeObject(step.coordinator(), bundle.loader);
        Hosted hosted = new Hosted();
        hosted.place = place;
        hosted.id = provider.getOperatorId();
        hosted.coordinator = provider.create(Answers.of(OperatorCoordinator.Context.class, Map.of(
            "getJobID", new JobID(graph.id()), "getOperatorId", hosted.id, "currentParallelism", parallelism,
            "metricGroup", new InternalOperatorCoordinatorMetricGroup(new UnregisteredMetricsGroup()),
            "getUserCodeClassloader", bundle.loader, "getCoordinatorStore", store,
            "failJob", (Answers.Answer) args -> fail((Throwable) args[0]))));
        all.add(hosted);
        return hosted;
    }

    private OperatorCoordinator.SubtaskGateway gateway(Hosted from, int subtask) {
        return Answers.of(OperatorCoordinator.SubtaskGateway.class, Map.of(
            "getSubtask", subtask, "getExecution", Task.attemptID(subtask, 0),
            "sendEvent", (Answers.Answer) args -> send(from, subtask, Wire.operatorEvent(from.place.step(), args[0]))));
    }

    /** Confirms the event at once, because Weir delivers it before the next barrier, or restarts the job. */
    private synchronized CompletableFuture<Acknowledge> send(Hosted from, int subtask, DataOutputSerializer event) throws IOException {
        DataOutputSerializer to = from.saved == null ? out : held;
        to.writeByte(Protocol.COORDINATE_EVENT);
        new Protocol.Envelope(from.place.vertex(), subtask, event.getCopyOfBuffer()).write(to);
        wire.wake();
        return CompletableFuture.completedFuture(Acknowledge.get());
    }

    private synchronized Void fail(Throwable cause) {
        failure = failure == null ? cause : failure;
        wire.wake();
        return null;
    }

    private void deliver(Protocol.Envelope from) throws Exception {
        DataInputDeserializer event = new DataInputDeserializer(from.event());
        if (event.readByte() == Protocol.EVENT_OPERATOR) {
            find(new Planner.Place(from.vertex(), event.readUnsignedShort()))
                .handleEventFromOperator(from.subtask(), 0, InstantiationUtil.deserializeObject(Wire.readBytes(event), bundle.loader));
            return;
        }
        var request = Protocol.Ticketed.read(event);
        CompletableFuture<?> response;
        try {
            response = serve(from.subtask(), InstantiationUtil.deserializeObject(request.content(), bundle.loader));
        } catch (Exception e) {
            response = CompletableFuture.failedFuture(e);
        }
        response.whenComplete((value, thrown) -> respond(from, request.ticket(), value, thrown));
    }

    /** operator is a Place or an OperatorID. */
    private OperatorCoordinator find(Object operator) throws FlinkException {
        return all.stream().filter(hosted -> operator.equals(hosted.place) || operator.equals(hosted.id)).findFirst()
            .orElseThrow(() -> new FlinkException("operator " + operator + " has no coordinator")).coordinator;
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    private CompletableFuture<?> serve(int subtask, Object request) throws Exception {
        if (request instanceof Requests.Event sent) {
            find(sent.to()).handleEventFromOperator(subtask, 0, sent.event().deserializeValue(bundle.loader));
            return FutureUtils.completedVoidFuture();
        } else if (request instanceof Requests.Update update) {
            AggregateFunction function = update.function();
            return CompletableFuture.completedFuture(function.getResult(AGGREGATES.compute(update.name(),
                (name, old) -> function.add(update.value(), old == null ? function.createAccumulator() : old))));
        }
        Requests.Question question = (Requests.Question) request;
        if (find(question.to()) instanceof CoordinationRequestHandler handler) {
            return handler.handleCoordinationRequest(question.request().deserializeValue(bundle.loader));
        }
        throw new FlinkException("the coordinator of operator " + question.to() + " is not a CoordinationRequestHandler");
    }

    /** Unlike an event, a response never waits for a checkpoint. */
    private synchronized void respond(Protocol.Envelope to, long ticket, Object value, Throwable thrown) {
        try {
            byte[] response = Requests.response(ticket, value, thrown).getCopyOfBuffer();
            out.writeByte(Protocol.COORDINATE_EVENT);
            new Protocol.Envelope(to.vertex(), to.subtask(), response).write(out);
            wire.wake();
        } catch (IOException | RuntimeException e) {
            fail(e);
        }
    }

    private void snapshot(long checkpoint) throws Exception {
        beginSaving(checkpoint);
        for (Hosted hosted : all) {
            CompletableFuture<byte[]> result = new CompletableFuture<>();
            result.thenAccept(FunctionUtils.uncheckedConsumer(state -> saved(checkpoint, hosted, state))).exceptionally(this::fail);
            hosted.coordinator.checkpointCoordinator(checkpoint, result);
        }
    }

    /** Is called by the thread that has taken the state, before that can send another event. */
    private synchronized void saved(long checkpoint, Hosted by, byte[] state) throws IOException {
        if (checkpoint != saving) {
            return;
        }
        by.saved = state == null ? new byte[0] : state;
        if (all.stream().anyMatch(hosted -> hosted.saved == null)) {
            return;
        }
        out.writeByte(Protocol.COORDINATE_SNAPSHOT);
        out.writeLong(checkpoint);
        for (int vertex = 0; vertex < vertices; vertex++) {
            DataOutputSerializer part = Wire.buffer();
            for (Hosted hosted : all) {
                if (hosted.place.vertex() == vertex) {
                    Wire.writeText(part, hosted.id.toHexString());
                    Wire.writeBytes(part, hosted.saved);
                }
            }
            Wire.writeBytes(out, part);
        }
        beginSaving(0);
        wire.wake();
    }

    private synchronized void beginSaving(long checkpoint) throws IOException {
        saving = checkpoint;
        all.forEach(hosted -> hosted.saved = null);
        out.write(held.getCopyOfBuffer());
        held.clear();
    }

    private void ended(Protocol.CheckpointEnd end) throws IOException {
        long checkpoint = end.checkpoint();
        synchronized (this) {
            if (checkpoint == saving) {
                beginSaving(0);
            }
        }
        for (Hosted hosted : all) {
            if (end.completed()) {
                hosted.coordinator.notifyCheckpointComplete(checkpoint);
            } else {
                hosted.coordinator.notifyCheckpointAborted(checkpoint);
            }
        }
    }

    @Override
    public void close() throws Exception {
        IOUtils.closeAll(all.stream().map(hosted -> hosted.coordinator).toList());
    }
}
