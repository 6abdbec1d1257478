package weir.jars;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.flink.core.fs.Path;
import org.apache.flink.runtime.checkpoint.Checkpoints;
import org.apache.flink.runtime.checkpoint.MasterState;
import org.apache.flink.runtime.checkpoint.OperatorState;
import org.apache.flink.runtime.checkpoint.OperatorSubtaskState;
import org.apache.flink.runtime.checkpoint.metadata.CheckpointMetadata;

/** A savepoint or checkpoint of Flink, which is only read. The client checks it, and each subtask and coordinator takes its part. */
final class FlinkSavepoint {
    static final String METADATA = "_metadata";
    private static final String ADVICE = "resume the job on Flink, and take a savepoint with flink stop --type canonical";

    final String path;
    final long checkpoint;
    private final Map<String, OperatorState> operators = new TreeMap<>();
    final List<MasterState> hooks;

    FlinkSavepoint(String given, ClassLoader loader) throws IOException {
        Path file = metadata(given).makeQualified(metadata(given).getFileSystem());
        path = file.getParent().toString();
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(file.getFileSystem().open(file)))) {
            CheckpointMetadata metadata = Checkpoints.loadCheckpointMetadata(in, loader, path);
            hooks = List.copyOf(metadata.getMasterStates());
            checkpoint = metadata.getCheckpointId();
            metadata.getOperatorStates().forEach(state -> operators.put(state.getOperatorID().toHexString(), state));
        } catch (FileNotFoundException | EOFException e) {
            throw new Refusal("cannot read Flink's savepoint " + path + ", which the client and all nodes need whole: " + e);
        }
    }

    private static Path metadata(String given) {
        Path path = new Path(given);
        return path.getName().equals(METADATA) ? path : new Path(path, METADATA);
    }

    /** Is false for what cannot be read, which may be a savepoint of Weir that only the nodes reach. */
    static boolean isAt(String path) {
        try (DataInputStream in = new DataInputStream(metadata(path).getFileSystem().open(metadata(path)))) {
            return in.readInt() == Checkpoints.HEADER_MAGIC_NUMBER;
        } catch (IOException | IllegalArgumentException e) {
            return false;
        }
    }

    /** Returns null if id is null or unknown. */
    OperatorState operator(String id) {
        return id == null ? null : operators.get(id);
    }

    byte[] coordinatorState(String id) {
        return operator(id) == null || operator(id).getCoordinatorState() == null ? null : operator(id).getCoordinatorState().getData();
    }

    /** Refuses state that cannot be read, and unless it may be dropped, state that none of the claimed operators has. */
    void check(Collection<String> claimed, boolean dropUnclaimed) {
        operators.forEach((id, operator) -> {
            if (claimed.contains(id)) {
                operator.getStates().forEach(state -> checkFormat(id, state));
            } else if (!dropUnclaimed
                && (coordinatorState(id) != null || operator.getStates().stream().anyMatch(OperatorSubtaskState::hasState))) {
                throw new Refusal(path + " has state of operator " + id + ", which the job does not have: keep its uid, or drop the "
                    + "state with --allow-non-restored-state");
            }
        });
    }

    private void checkFormat(String id, OperatorSubtaskState state) {
        state.getManagedKeyedState().stream().map(KeyedImport::unreadable).filter(Objects::nonNull).findFirst().ifPresent(what -> {
            throw new Refusal(path + " has " + what + ", in operator " + id + ", which Weir cannot read: " + ADVICE);
        });
        if (state.getInputChannelState().hasState() || state.getResultSubpartitionState().hasState()) {
            throw new Refusal(path + " is an unaligned checkpoint with in-flight records, at operator " + id + ": " + ADVICE);
        }
    }
}
