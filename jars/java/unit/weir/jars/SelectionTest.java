package weir.jars;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.streaming.api.operators.InputSelection;
import org.junit.jupiter.api.Test;

class SelectionTest {
    private final List<String> seen = new ArrayList<>();
    private InputSelection selected = InputSelection.FIRST;
    private final Selection selection = new Selection(() -> selected, "join", 2);

    @Test
    void elementsWaitInOrderUntilTheirInputIsSelected() throws Exception {
        selection.add(1, () -> seen.add("probe"));
        selection.end(1, () -> seen.add("end"));
        selection.end(1, () -> seen.add("second end"));
        selection.add(0, () -> seen.add("build"));
        assertEquals(0b10, selection.waiting());
        selection.end(0, () -> selected = InputSelection.SECOND);
        assertEquals(List.of("build", "probe", "end"), seen);
        assertEquals(0, selection.waiting());
    }

    @Test
    void selectingOnlyAnEndedInputFails() {
        assertTrue(assertThrows(IOException.class, () -> selection.end(0, () -> {})).getMessage().contains("\"join\""));
    }

    @Test
    void thereMayBe64Inputs() throws Exception {
        Selection wide = new Selection(() -> selected, "wide", 64);
        wide.add(63, () -> seen.add("last"));
        assertEquals(Long.MIN_VALUE, wide.waiting());
        selected = InputSelection.ALL;
        wide.deliver();
        assertEquals(List.of("last"), seen);
    }
}
