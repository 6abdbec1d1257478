package weir.jars;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.core.fs.Path;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.checkpoint.CheckpointProperties;
import org.apache.flink.runtime.checkpoint.Checkpoints;
import org.apache.flink.runtime.checkpoint.MasterState;
import org.apache.flink.runtime.checkpoint.OperatorState;
import org.apache.flink.runtime.checkpoint.OperatorSubtaskState;
import org.apache.flink.runtime.checkpoint.metadata.CheckpointMetadata;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.state.KeyGroupRangeAssignment;
import org.apache.flink.runtime.state.KeyedStateHandle;
import org.apache.flink.runtime.state.OperatorStateHandle;
import org.apache.flink.runtime.state.OperatorStreamStateHandle;
import org.apache.flink.runtime.state.StreamStateHandle;
import org.apache.flink.runtime.state.filesystem.RelativeFileStateHandle;
import org.apache.flink.runtime.state.memory.ByteStreamStateHandle;

/** Turns a savepoint of Weir into a canonical one of Flink. export.go reads the former, and stores the files of the latter. */
final class Export implements Session {
    /** The size in bytes up to which state is part of the metadata, which Flink sends to its tasks in messages of limited size. */
    private static final int INLINE_BYTES = 20 << 10;

    /** A file of the savepoint. Only one is written at a time. */
    final class Output extends OutputStream {
        private final String name;
        private final DataOutputSerializer unsent = Wire.buffer();
        private long sent;

        private Output(String name) {
            this.name = name;
        }

        long position() {
            return sent + unsent.length();
        }

        @Override
        public void write(int b) throws IOException {
            unsent.write(b);
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
            unsent.write(bytes, from, length);
            if (unsent.length() >= Wire.FRAME_BYTES) {
                send(false);
            }
        }

        private void send(boolean last) throws IOException {
            DataOutputSerializer frame = Wire.buffer();
            new Protocol.FilePart(name, unsent.getCopyOfBuffer(), last).write(frame);
            wire.send(Protocol.REPLY_OUTPUT, frame);
            sent += unsent.length();
            unsent.clear();
        }

        /** The handle has no absolute path, so the savepoint may be moved. */
        StreamStateHandle finish() throws IOException {
            if (position() <= INLINE_BYTES) {
                return new ByteStreamStateHandle(name, unsent.getCopyOfBuffer());
            }
            send(true);
            return new RelativeFileStateHandle(new Path(name), name, sent);
        }
    }

    private final Wire wire;
    private final ClassLoader loader;
    // These two are by the ID that an operator has on Weir.
    private final Map<String, Map<Integer, OperatorSubtaskState.Builder>> subtasks = new HashMap<>();
    private final Map<String, KeyedExport> tables = new HashMap<>();
    private final Set<String> guessed = new TreeSet<>();

    Export(Wire wire, ClassLoader loader) {
        this.wire = wire;
        this.loader = loader;
    }

    @Override
    public void handle(int op, DataInputDeserializer in) throws Exception {
        DataOutputSerializer reply = Wire.buffer();
        switch (in.readByte()) {
            case Protocol.EXPORT_TABLE -> table(Protocol.ExportedTable.read(in));
            case Protocol.EXPORT_ENTRY -> entry(in.readInt(), new DataInputDeserializer(Wire.readBytes(in)));
            case Protocol.EXPORT_METADATA -> {
                metadata(Protocol.ExportedJob.read(in));
                Wire.writeList(reply, List.copyOf(guessed), name -> Wire.writeText(reply, name));
            }
            default -> throw new IOException("unknown part of a savepoint");
        }
        wire.done(reply);
    }

    private OperatorSubtaskState.Builder stateOf(String operator, int subtask) {
        return subtasks.computeIfAbsent(operator, id -> new HashMap<>()).computeIfAbsent(subtask, i -> OperatorSubtaskState.builder());
    }

    private void table(Protocol.ExportedTable table) throws IOException {
        KeyedStateHandle handle = tables
            .computeIfAbsent(table.operator(), id -> new KeyedExport(new StateTable(wire, 0), table.groups(), loader, guessed))
            .write(KeyGroupRangeAssignment.computeKeyGroupRangeForOperatorIndex(table.groups(), table.parallelism(), table.subtask()),
                new Output(UUID.randomUUID().toString()));
        if (handle != null) {
            stateOf(table.operator(), table.subtask()).setManagedKeyedState(handle);
        }
    }

    private void entry(int subtask, DataInputDeserializer in) throws IOException {
        String operator = Wire.readText(in);
        Wire.readText(in); // its name
        if (!in.readBoolean()) {
            return;
        }
        OperatorStateHandle saved = OperatorStates.readHandle(in);
        Output file = new Output(UUID.randomUUID().toString());
        try (InputStream bytes = saved.openInputStream()) {
            bytes.transferTo(file);
        }
        OperatorStateHandle handle = new OperatorStreamStateHandle(saved.getStateNameToPartitionOffsets(), file.finish());
        if (!RawStates.addTo(stateOf(operator, subtask), handle)) {
            stateOf(operator, subtask).setManagedOperatorState(handle);
        }
    }

    private void metadata(Protocol.ExportedJob job) throws Exception {
        List<OperatorState> operators = new ArrayList<>();
        List<MasterState> hooks = new ArrayList<>();
        for (Protocol.ExportedOperator o : job.operators()) {
            OperatorState state =
                SavedOperators.create(new OperatorID(HexFormat.of().parseHex(o.onFlink())), o.parallelism(), o.groups(), o.finished());
            if (!o.finished()) {
                subtasks.getOrDefault(o.onWeir(), Map.of()).forEach((index, subtask) -> state.putState(index, subtask.build()));
            }
            for (byte[] coordinator : o.coordinator()) {
                hooks.addAll(MasterHook.states(coordinator));
                if (!o.finished() && !MasterHook.isState(coordinator)) {
                    state.setCoordinatorState(new ByteStreamStateHandle(o.onFlink(), coordinator));
                }
            }
            if (o.finished() || state.getNumberCollectedStates() > 0 || state.getCoordinatorState() != null) {
                operators.add(state);
            }
        }
        Output file = new Output(FlinkSavepoint.METADATA);
        Checkpoints.storeCheckpointMetadata(new CheckpointMetadata(job.checkpoint(), operators, hooks,
            CheckpointProperties.forSavepoint(false, SavepointFormatType.CANONICAL)), file);
        file.send(true);
    }

    @Override
    public void close() {}
}
