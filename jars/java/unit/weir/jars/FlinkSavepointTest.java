package weir.jars;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.flink.runtime.checkpoint.Checkpoints;
import org.apache.flink.runtime.checkpoint.OperatorState;
import org.apache.flink.runtime.checkpoint.OperatorSubtaskState;
import org.apache.flink.runtime.checkpoint.StateObjectCollection;
import org.apache.flink.runtime.checkpoint.channel.InputChannelInfo;
import org.apache.flink.runtime.checkpoint.metadata.CheckpointMetadata;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.state.InputChannelStateHandle;
import org.apache.flink.runtime.state.KeyGroupRange;
import org.apache.flink.runtime.state.changelog.ChangelogStateBackendHandle.ChangelogStateBackendHandleImpl;
import org.apache.flink.runtime.state.memory.ByteStreamStateHandle;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FlinkSavepointTest {
    @TempDir
    Path dir;

    private void assertRefused(String reason, OperatorSubtaskState.Builder subtask) throws IOException {
        OperatorState operator = SavedOperators.create(new OperatorID(), 1, 1, false);
        operator.putState(0, subtask.build());
        try (OutputStream out = Files.newOutputStream(dir.resolve(FlinkSavepoint.METADATA))) {
            Checkpoints.storeCheckpointMetadata(new CheckpointMetadata(1, List.of(operator), List.of()), out);
        }
        FlinkSavepoint saved = new FlinkSavepoint(dir.toString(), getClass().getClassLoader());
        String message = assertThrows(Refusal.class, () -> saved.check(List.of(operator.getOperatorID().toHexString()), true)).getMessage();
        assertTrue(message.contains(reason), message);
    }

    @Test
    void refusesInFlightRecords() throws IOException {
        assertRefused("in-flight records", OperatorSubtaskState.builder().setInputChannelState(StateObjectCollection.singleton(
            new InputChannelStateHandle(new InputChannelInfo(0, 0), new ByteStreamStateHandle("records", new byte[8]), List.of(0L)))));
    }

    @Test
    void refusesAChangelog() throws IOException {
        assertRefused("state.changelog.enabled", OperatorSubtaskState.builder().setManagedKeyedState(
            new ChangelogStateBackendHandleImpl(List.of(), List.of(), KeyGroupRange.of(0, 0), 1, 1, 0)));
    }
}
