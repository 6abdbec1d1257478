package weir.jars;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.HexFormat;
import org.apache.flink.runtime.state.KeyGroupRangeOffsets;
import org.apache.flink.runtime.state.KeyGroupsStateHandle;
import org.apache.flink.runtime.state.memory.ByteStreamStateHandle;
import org.junit.jupiter.api.Test;

class KeyedImportTest {
    /** One byte stands for the file's header. */
    private static boolean isOfHeap(int group, String hex) throws IOException {
        var file = new ByteStreamStateHandle("state", HexFormat.of().parseHex("00" + hex.replace(" ", "")));
        var offsets = new KeyGroupRangeOffsets(group, group, new long[] {1});
        return KeyedImport.isOfHeap(file.openInputStream(), new KeyGroupsStateHandle(offsets, file));
    }

    /** The operator of windowAll has only group 0, which may begin with four zeros in both formats. */
    @Test
    void tellsTheFormatsApart() throws IOException {
        assertFalse(isOfHeap(0, "0000 00000003 000100 00000001 07 00000003 800200 00000000 0001 00000003 800100 00000000 ffff"));
        assertFalse(isOfHeap(0, "ff060000 734e61507059"));
        assertFalse(isOfHeap(5, "0000 00000003 850100 00000001 07 ffff"));
        assertTrue(isOfHeap(0, "00000000 0000 00000001 00 01 ffff"));
        assertTrue(isOfHeap(0, "00000000 0001 00000000 0000 00000001 00 01 ffff"));
        assertTrue(isOfHeap(0, "00000000 ff060000 734e61507059"));
        assertTrue(isOfHeap(5, "00000005 0000 00000000"));
    }
}
