package weir.jars;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.operators.coordination.CoordinationResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RequestsTest {
    private final List<Long> tickets = new ArrayList<>();
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final Requests requests =
        new Requests(getClass().getClassLoader(), event -> tickets.add(read(event).ticket()), failure::complete);

    private record Answer(int n) implements CoordinationResponse {}

    private static Protocol.Ticketed read(DataOutputSerializer event) throws IOException {
        return Protocol.Ticketed.read(new DataInputDeserializer(event.getSharedBuffer(), 1, event.length() - 1));
    }

    private CompletableFuture<CoordinationResponse> ask() {
        return requests.sendRequestToCoordinator(new OperatorID(), null);
    }

    @Test
    void aResponseMayOvertakeAndTheEndFailsTheRest() throws Exception {
        var first = ask();
        var second = ask();
        requests.complete(read(Requests.response(tickets.get(1), new Answer(2), null)));
        assertEquals(new Answer(2), second.get());
        assertFalse(first.isDone());
        requests.close();
        assertTrue(first.isCompletedExceptionally() && ask().isCompletedExceptionally());
    }

    @Test
    void aRejectedEventFailsTheTask() throws Exception {
        requests.sendOperatorEventToCoordinator(new OperatorID(), null);
        requests.complete(read(Requests.response(tickets.get(0), null, new ArithmeticException())));
        assertInstanceOf(ArithmeticException.class, failure.get());
        requests.close();
    }
}
