package weir.jars;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import java.util.zip.CRC32;
import org.apache.flink.api.common.TaskInfo;
import org.apache.flink.api.common.accumulators.Accumulator;
import org.apache.flink.api.java.functions.KeySelector;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.checkpoint.OperatorState;
import org.apache.flink.runtime.operators.coordination.OperatorEventGateway;
import org.apache.flink.streaming.api.functions.source.ContinuousFileReaderOperator;
import org.apache.flink.streaming.api.graph.StreamConfig;
import org.apache.flink.streaming.api.operators.InputSelectable;
import org.apache.flink.streaming.api.operators.SourceOperator;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.operators.TimestampsAndWatermarksOperator;
import org.apache.flink.streaming.runtime.operators.sink.SinkWriterOperatorFactory;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;
import org.apache.flink.util.IOUtils;
import org.apache.flink.util.InstantiationUtil;
import org.apache.flink.util.function.ThrowingRunnable;

/** Runs one chain of operators for one subtask of Weir. Each request sends all output so far, which orders it with barriers. */
final class Subtask implements Session {
    /** ENDED_EARLIER says that the input had ended before the restored checkpoint, and that nothing has come since. */
    private enum Progress { RUNNING, ENDED, ENDED_EARLIER }

    /** For how long a source with little output is polled in one request, in nanoseconds. */
    private static final long QUIET_POLL_NANOS = 10_000_000;

    private final Wire wire;
    private final Bundle bundle;
    private final ClassLoader loader;
    /** Flink's checkpoint lock, which is held whenever operators run. */
    private final Object lock = new Object();
    private final Metrics metrics = new Metrics();
    /** Events for the coordinator, from any thread. */
    private final Queue<DataOutputSerializer> events = new ConcurrentLinkedQueue<>();
    private final List<CollectSink> collectors = new ArrayList<>();
    private final Exits exits;
    private final DataOutputSerializer reply = Wire.buffer();
    /** The operators, each after the one that feeds it. */
    private final List<Operator> chain = new ArrayList<>();
    /** Those that have finished before the restored checkpoint. */
    private final List<Operator> finishedEarlier = new ArrayList<>();
    /** The inputs whose end came while the chain counted as ended. The head learns of them if another input continues. */
    private final List<Integer> deferredEnds = new ArrayList<>();
    /** What close() has to close, in order. */
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final List<Target> inputs = new ArrayList<>();
    private final List<Codec> codecs = new ArrayList<>();
    /** By input. Unless separate is set, all have the same one. */
    private final List<InputClock> clocks = new ArrayList<>();
    private boolean separate;
    /** Is null unless the head selects its inputs. */
    private Selection selection;
    /** Is null unless the head is keyed, and processes records as they come. */
    private Lookahead lookahead;
    private final Requests requests;
    private Task task;
    private Backpressure backpressure;
    /** Is null unless the head is a source. */
    private SourceDriver source;
    /** Is null unless the head's inputs are held back. */
    private SortedInputs held;
    private Progress progress = Progress.RUNNING;
    /** Whether the operators have finished in this attempt. */
    private boolean finished;
    /** Whether Flink would take a checkpoint after the operators have finished. */
    private boolean finalCheckpoints;
    /** Whether the input had ended at the job's last barrier. */
    private boolean concluding;
    private long lastCheckpoint = Long.MAX_VALUE;
    private volatile boolean metricsDue;
    private boolean blocked;
    /** The inputs that Weir was last told to pause. */
    private long paused;

    Subtask(Wire wire, Bundle bundle) {
        this.wire = wire;
        this.bundle = bundle;
        loader = bundle.loader;
        exits = new Exits(wire);
        requests = new Requests(loader, this::request, failure -> task.getEnvironment().failExternally(failure));
    }

    @Override
    public void handle(int op, DataInputDeserializer in) throws Exception {
        if (op == Protocol.OP_CLOSE) {
            metrics.report(wire);
            closeOperators();
            sendAccumulators(true);
            wire.done(reply);
            return;
        }
        if (source != null) {
            source.lockWanted = true;
        }
        synchronized (lock) {
            if (source != null) {
                source.lockWanted = false;
                lock.notifyAll();
            }
            switch (op) {
                case Protocol.OP_OPEN -> open(Protocol.OpenRequest.read(in), in);
                case Protocol.OP_INPUT -> input(in);
                case Protocol.OP_EVENT -> event(in);
                case Protocol.OP_POLL -> poll(in.readInt());
                case Protocol.OP_FINISH -> finish();
                case Protocol.OP_SNAPSHOT -> snapshot(Protocol.SnapshotRequest.read(in));
                case Protocol.OP_COMPLETED -> completed(in.readLong());
                case Protocol.OP_ABORTED -> aborted(in.readLong());
                case Protocol.OP_END_INPUT -> endInput(in.readByte());
                case Protocol.OP_FULL -> backpressure.setOutputsFull(in.readBoolean());
                default -> throw new IOException("unknown request " + op);
            }
            if (selects()) {
                selection.deliver();
            }
            task.checkFailure();
            flush();
            wire.done(reply);
        }
    }

    /** Sends a request to the coordinator at once, because its thread may wait for the response with the checkpoint lock. */
    private void request(DataOutputSerializer event) throws IOException {
        events.add(event);
        if (Thread.holdsLock(lock)) {
            exits.flush();
            wire.sendAll(Protocol.REPLY_EVENT, events);
        } else {
            requests.threads.submit(() -> { // a connector may interrupt its own thread, which would close the connection
                wire.sendAll(Protocol.REPLY_EVENT, events);
                return null;
            });
        }
    }

    private void flush() throws IOException {
        exits.flushWithReply();
        wire.sendAll(Protocol.REPLY_EVENT, events);
        if (selection != null && paused != selection.waiting()) {
            paused = selection.waiting();
            DataOutputSerializer out = Wire.buffer();
            out.writeLong(paused);
            wire.send(Protocol.REPLY_PAUSED, out);
        }
        if (metricsDue) {
            metricsDue = false;
            metrics.report(wire);
        }
        if (!collectors.isEmpty() && blocked != collectors.stream().anyMatch(CollectSink::isFull)) {
            blocked = !blocked;
            DataOutputSerializer out = Wire.buffer();
            out.writeBoolean(blocked);
            wire.send(Protocol.REPLY_BLOCKED, out);
        }
    }

    private void open(Protocol.OpenRequest request, DataInputDeserializer in) throws Exception {
        Graph graph = bundle.graph(request.vertex());
        Main.initializeFileSystems(graph.settings());
        List<Graph.Step> steps = graph.chains().get(request.vertex());
        TaskInfo info = Task.info(request.place());
        Thread.currentThread().setName(info.getTaskNameWithSubtasks());
        finalCheckpoints = !request.batch() && !JobSettings.hasNodeInterval(graph.settings());
        FlinkSavepoint savepoint = bundle.savepoint(graph, request.fresh());
        OperatorStates states = new OperatorStates(info, in);
        task = Task.create(graph, info, bundle, states, metrics, wire::wake, steps.get(0).splits(), requests);
        backpressure = new Backpressure(task.getEnvironment().getMetricGroup().getIOMetricGroup());
        wire.beforeWake = backpressure::awaitTurn;
        pause();
        createChain(steps, graph.config().isObjectReuseEnabled(), request.parallelism());
        if (!request.dropUnclaimed()) {
            states.checkClaimed(chain.stream().map(o -> o.config.getOperatorID().toHexString()).collect(Collectors.toSet()));
        }
        List<Operator> keyed = chain.stream().filter(o -> o.config.getStateKeySerializer(loader) != null).toList();
        for (int i = chain.size() - 1; i >= 0; i--) {
            Operator operator = chain.get(i);
            StateTable table = keyed.contains(operator) ? new StateTable(wire, keyed.indexOf(operator)) : null;
            OperatorState saved = savepoint == null ? null : savepoint.operator(steps.get(i).savedAs());
            if (saved != null) {
                states.add(operator.config.getOperatorID(), saved, i == 0);
                KeyedImport.copy(saved, info, table, loader);
            }
            if (operator.inputs() == 0) {
                states.startFreshUnlessSaved(operator.config.getOperatorID());
            }
            opened.add(0, operator.operator::close);
            operator.open(table);
        }
        connectHead(chain.get(0));
        restoreProgress(states);
        if (states.concluded()) {
            conclude();
        }
        wire.every(Metrics.PERIOD, () -> {
            metricsDue = true;
            wire.wake();
        });
        boolean measuresIdleness = source == null && chain.stream().anyMatch(o -> o.operator instanceof TimestampsAndWatermarksOperator);
        new Protocol.OpenReply(measuresIdleness, separate).write(reply);
    }

    /** The operators may come from different chains, of which only some had ended. One without state follows the head. */
    private void restoreProgress(OperatorStates states) {
        boolean ended = source instanceof Reader ? states.allFinished() : states.finished(); // a reader may get the splits of another
        if (ended || source == null && chain.stream().anyMatch(o -> states.finished(o.config.getOperatorID(), false))) {
            progress = Progress.ENDED_EARLIER;
            chain.stream().filter(o -> states.finished(o.config.getOperatorID(), true)).forEach(finishedEarlier::add);
        }
    }

    /** Counts the time until the next turn as backpressure, and asks for that turn. */
    private void pause() {
        backpressure.awaitTurn();
        wire.wake();
    }

    private void connectHead(Operator head) throws Exception {
        for (int i = 0; i < head.inputs(); i++) {
            inputs.add(head.input(i));
            codecs.add(Codec.of(head.config.getTypeSerializerIn(i, loader)));
        }
        if (inputs.isEmpty()) {
            source = head.operator instanceof SourceOperator ? new Reader(head, wire) : new LegacySource(head, wire, lock);
            opened.add(0, source::close);
        } else if (head.sorted || SortedInputs.awaitsBroadcast(head.operator.getClass())) {
            held = new SortedInputs(task, head, bundle, inputs, codecs);
            opened.add(held);
        } else if (inputs.size() > 1) {
            separate = InputClock.separates(head.operator.getClass());
            if (head.operator instanceof InputSelectable selectable) {
                selection = new Selection(selectable, head.config.getOperatorName(), inputs.size());
            }
        }
        if (head.backend != null && held == null && selection == null) {
            List<KeySelector<Object, ?>> selectors = new ArrayList<>();
            for (int i = 0; i < inputs.size(); i++) {
                selectors.add(head.config.getStatePartitioner(i, loader));
            }
            lookahead = new Lookahead(head.backend, selectors, this::take);
        }
        InputClock merged = new InputClock(inputs);
        inputs.forEach(input -> clocks.add(separate ? new InputClock(List.of(input)) : merged));
    }

    private void createChain(List<Graph.Step> steps, boolean reuseObjects, List<Integer> parallelism) {
        Operator[] operators = new Operator[steps.size()];
        for (int i = steps.size() - 1; i >= 0; i--) {
            StreamConfig config = new StreamConfig(steps.get(i).config());
            Fanout output = new Fanout();
            for (Graph.Link link : steps.get(i).links()) {
                Codec codec = Codec.of(link.tag() == null ? config.getTypeSerializerOut(loader)
                    : config.getTypeSerializerSideOut(link.tag(), loader));
                if (link.step() < 0) {
                    output.add(link.tag(), exits.exit(link, codec, parallelism.get(link.vertex())), null);
                } else {
                    output.add(link.tag(), operators[link.step()].input(0), reuseObjects ? null : codec);
                }
            }
            operators[i] = new Operator(task, config, output, gateway(i), loader);
            if (operators[i].operator instanceof CollectSink sink) {
                collectors.add(sink);
            }
        }
        chain.addAll(List.of(operators));
        if (steps.stream().flatMap(s -> s.links().stream()).allMatch(link -> link.step() >= 0)) {
            operators[0].output.clock = exits.clock(); // so that Weir can show a watermark
        }
    }

    private OperatorEventGateway gateway(int step) {
        return event -> {
            try {
                events.add(Wire.operatorEvent(step, event));
                wire.wake();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        };
    }

    private void event(DataInputDeserializer in) throws IOException, ClassNotFoundException {
        if (in.readByte() == Protocol.EVENT_OPERATOR) {
            chain.get(in.readUnsignedShort()).events.handleOperatorEvent(InstantiationUtil.deserializeObject(Wire.readBytes(in), loader));
            return;
        }
        DataOutputSerializer answer = Wire.buffer();
        answer.writeByte(Protocol.EVENT_COLLECT);
        answer.writeLong(in.readLong());
        int step = in.readUnsignedShort();
        if (step < chain.size() && chain.get(step).operator instanceof CollectSink sink) {
            sink.answer(in.readLong(), Wire.readText(in), answer);
        }
        events.add(answer);
    }

    private void poll(int most) throws Exception {
        runMail();
        int outcome = progress == Progress.RUNNING ? pollWhileQuiet(most) : Protocol.POLL_ENDED;
        if (outcome == Protocol.POLL_ENDED && progress == Progress.RUNNING) {
            progress = Progress.ENDED;
        } else if (outcome == Protocol.POLL_MORE) {
            backpressure.awaitTurn();
        }
        reply.writeByte(outcome);
        reply.writeLong(source.read);
    }

    /** Polls again while little leaves the chain, because Weir's limit is for its buffers, and a request has its cost. */
    private int pollWhileQuiet(int most) throws Exception {
        long begun = System.nanoTime(), enough = exits.records + most / 2;
        while (true) {
            long before = source.read;
            int outcome = source.poll(most);
            boolean quiet = exits.records < enough && collectors.isEmpty() && events.isEmpty();
            if (outcome != Protocol.POLL_MORE || source.read == before || !quiet || System.nanoTime() - begun > QUIET_POLL_NANOS) {
                return outcome;
            }
            runMail();
        }
    }

    /** Operators finish only once in the life of a job. The writer of a sink must learn it again, to emit no more committables. */
    private void finish() throws Exception {
        if (chain.get(0).operator instanceof ContinuousFileReaderOperator && task.runMail()) { // in turns, so that backpressure applies
            reply.writeBoolean(true);
            return;
        }
        for (Operator operator : chain) {
            boolean again = progress == Progress.ENDED_EARLIER && finishedEarlier.contains(operator);
            if (!again || operator.factory instanceof SinkWriterOperatorFactory) {
                operator.finish();
            }
        }
        if (source == null) {
            progress = Progress.ENDED;
        } else { // one that was drained continues after a restore
            source.finished();
        }
        finished = true;
        exits.end();
    }

    /** One of several inputs has ended. Records that are held back come first, so then it waits for finish(). */
    private void endInput(int input) throws Exception {
        ThrowingRunnable<Exception> end = () -> {
            if (separate) {
                clocks.get(input).advance(Long.MAX_VALUE, false);
            }
            if (held == null && progress == Progress.RUNNING) {
                chain.get(0).endInput(input);
            } else if (held == null) {
                deferredEnds.add(input);
            }
        };
        if (selects()) {
            selection.end(input, end);
        } else {
            end.run();
        }
    }

    private boolean selects() {
        return selection != null && progress == Progress.RUNNING;
    }

    private void runMail() throws Exception {
        backpressure.beginTurn();
        wire.awake();
        task.runMail();
    }

    @SuppressWarnings("unchecked")
    private void input(DataInputDeserializer in) throws Exception {
        runMail();
        boolean looksAhead = lookahead != null && lookahead.isUseful();
        while (in.available() > 0) {
            int kind = in.readByte();
            if (kind == Protocol.ELEMENT_RECORD) {
                int input = in.readByte();
                StreamRecord<Object> record = Exits.read(in, codecs.get(input));
                if (looksAhead) {
                    lookahead.add(input, record);
                } else {
                    take(input, record);
                }
            } else if (looksAhead) {
                lookahead.addSignal(readWatermark(kind, in));
            } else {
                readWatermark(kind, in).run();
            }
        }
        if (looksAhead) {
            lookahead.drain();
        }
    }

    /** Returns what passes the watermark on. */
    private ThrowingRunnable<Exception> readWatermark(int kind, DataInputDeserializer in) throws IOException {
        int input = switch (kind) {
            case Protocol.ELEMENT_WATERMARK -> -1;
            case Protocol.ELEMENT_INPUT_WATERMARK -> in.readByte();
            default -> throw new IOException("unknown element");
        };
        long time = in.readLong();
        boolean idle = in.readBoolean();
        return input < 0 ? () -> advance(time, idle) : () -> advanceInput(input, time, idle);
    }

    private void take(int input, StreamRecord<Object> record) throws Exception {
        if (finished || chain.get(0).hasEnded(input)) { // as on Flink, what an operator emits after its end goes no further
            return;
        }
        if (progress != Progress.RUNNING) {
            progress = Progress.RUNNING;
            while (!deferredEnds.isEmpty()) {
                endInput(deferredEnds.remove(0));
            }
        }
        if (selection == null) {
            process(input, record);
        } else {
            selection.add(input, () -> process(input, record));
        }
    }

    private void process(int input, StreamRecord<Object> record) throws Exception {
        clocks.get(input).setIdle(false);
        if (held == null) {
            inputs.get(input).record(record);
        } else {
            held.add(input, record);
        }
        task.runMail();
    }

    private void advanceInput(int input, long time, boolean idle) throws Exception {
        if (selects()) {
            selection.add(input, () -> clocks.get(input).advance(time, idle));
        } else {
            clocks.get(input).advance(time, idle);
        }
    }

    /** Takes the merged watermark of all inputs. A source, and a head with separate inputs, get only the last one. */
    private void advance(long time, boolean idle) throws Exception {
        if (held != null && (time < Long.MAX_VALUE || !held.release())) {
            reply.writeBoolean(true);
            clocks.get(0).setIdle(idle);
        } else if (source != null) {
            source.drain();
            source.status(WatermarkStatus.ACTIVE);
            source.watermark(new Watermark(time));
        } else if (separate) {
            for (int input = 0; input < inputs.size(); input++) {
                endInput(input);
            }
        } else {
            clocks.get(0).advance(time, idle);
        }
    }

    private void snapshot(Protocol.SnapshotRequest request) throws Exception {
        long checkpoint = request.checkpoint();
        boolean last = request.last();
        if (source != null) {
            source.checkFailure();
        }
        pause();
        for (Operator operator : chain) {
            if (!finished || finalCheckpoints || operator.output.isEmpty()) { // a sink was told that checkpoints are on, and may flush here
                operator.operator.prepareSnapshotPreBarrier(checkpoint);
            }
        }
        if (last) {
            lastCheckpoint = checkpoint;
            concluding = finished;
        }
        DataOutputSerializer states = Wire.buffer();
        CRC32 position = new CRC32();
        for (Operator operator : chain) {
            operator.snapshot(checkpoint, states);
            if (operator == chain.get(0)) {
                position.update(states.getSharedBuffer(), 0, states.length());
            }
        }
        int ending = concluding ? Protocol.ENDING_CONCLUDED : Protocol.ENDING_ENDED;
        if (progress == Progress.RUNNING) {
            ending = concluding ? Protocol.ENDING_DRAINED : Protocol.ENDING_NONE;
        }
        byte[] saved = OperatorStates.snapshot(task.getEnvironment().getTaskInfo(), ending, states).getCopyOfBuffer();
        new Protocol.SnapshotReply(saved, position.getValue()).write(reply);
        sendAccumulators(false);
        if (last) {
            exits.seal();
        }
        if (last && source != null) {
            source.suspend();
        }
    }

    private void completed(long checkpoint) throws Exception {
        for (int i = chain.size() - 1; i >= 0; i--) {
            chain.get(i).operator.notifyCheckpointComplete(checkpoint);
        }
        if (concluding && checkpoint >= lastCheckpoint) {
            conclude();
        }
    }

    private void aborted(long checkpoint) throws Exception {
        for (int i = chain.size() - 1; i >= 0; i--) {
            chain.get(i).operator.notifyCheckpointAborted(checkpoint);
        }
    }

    private void conclude() throws Exception {
        for (Operator operator : chain) {
            operator.commitRest();
        }
    }

    private void sendAccumulators(boolean last) throws IOException {
        Map<String, Accumulator<?, ?>> all = task.getEnvironment().getAccumulatorRegistry().getUserMap();
        if (last || !all.isEmpty()) {
            DataOutputSerializer event = Wire.buffer();
            event.writeByte(Protocol.EVENT_ACCUMULATORS);
            event.writeBoolean(last);
            event.write(InstantiationUtil.serializeObject(new HashMap<>(all)));
            wire.send(Protocol.REPLY_EVENT, event);
        }
    }

    private void closeOperators() throws Exception {
        List<AutoCloseable> all = List.copyOf(opened);
        opened.clear();
        try {
            IOUtils.closeAll(all);
        } finally {
            System.out.flush();
        }
    }

    @Override
    public void close() throws Exception {
        IOUtils.closeAll(requests, this::closeOperators, task == null ? null : task::release, source == null ? null : source::awaitEnd);
    }
}
