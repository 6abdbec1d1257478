package weir.jars;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.execution.SuppressRestartsException;
import org.apache.flink.util.function.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class WireTest {
    private SocketChannel channel;
    private Wire jvm;
    /** Frames have one form in both directions, so a Wire also reads replies. */
    private Wire weir;

    @BeforeEach
    void connect(@TempDir Path dir) throws IOException {
        var address = UnixDomainSocketAddress.of(dir.resolve("socket"));
        try (var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address)) {
            jvm = new Wire(SocketChannel.open(address));
            channel = server.accept();
            weir = new Wire(channel);
        }
    }

    @AfterEach
    void close() {
        jvm.close();
        weir.close();
    }

    private void sendHeader(int size) throws IOException {
        channel.write(ByteBuffer.allocate(Protocol.HEADER_BYTES).putInt(size).put((byte) Protocol.OP_POLL).flip());
    }

    /** protocol_test.go has the same bytes. */
    @Test
    void messagesHaveTheBytesOfGo() throws IOException {
        var message = new Protocol.MainRequest("\u00e9", "", true, false, List.of("a"), List.of(new Protocol.Setting("k", "v")));
        DataOutputSerializer out = Wire.buffer();
        message.write(out);
        byte[] bytes = out.getCopyOfBuffer();
        assertEquals("00000002c3a900000000010000000001000000016100000001000000016b0000000176", HexFormat.of().formatHex(bytes));
        assertEquals(message, Protocol.MainRequest.read(new DataInputDeserializer(bytes)));
    }

    @Test
    void onlyTheEndWithinAFrameIsAnError() throws IOException {
        sendHeader(4);
        channel.shutdownOutput();
        assertThrows(EOFException.class, jvm::read);
        assertNull(jvm.read());
    }

    @Test
    void outputBetweenRequestsAsksForOne() throws Exception {
        var sent = CompletableFuture.runAsync(ThrowingRunnable.unchecked(() -> jvm.send(Protocol.REPLY_OUTPUT, Wire.buffer())));
        assertEquals(Protocol.REPLY_WAKE, weir.read().op());
        sendHeader(0);
        jvm.read();
        assertEquals(Protocol.REPLY_OUTPUT, weir.read().op());
        sent.get();
    }

    @Test
    void anInterruptDoesNotCloseTheConnection() throws IOException {
        sendHeader(0);
        jvm.read();
        Thread.currentThread().interrupt();
        jvm.done(Wire.buffer());
        assertEquals(Protocol.REPLY_DONE, weir.read().op());
    }

    @Test
    void joinedFramesAreReadOneByOne() throws IOException {
        sendHeader(0);
        jvm.read();
        List<String> texts = List.of("a".repeat(8180), "", "b".repeat(20_000), "c"); // the second header straddles two reads
        DataOutputSerializer body = Wire.buffer();
        for (String text : texts) {
            Wire.writeText(body, text);
            jvm.sendWithNext(Protocol.REPLY_OUTPUT, body);
        }
        var sent = CompletableFuture.runAsync(ThrowingRunnable.unchecked(() -> jvm.done(body)));
        for (String text : texts) {
            assertEquals(text, Wire.readText(weir.read().body()));
        }
        assertEquals(Protocol.REPLY_DONE, weir.read().op());
        sent.join();
    }

    private Protocol.Failure failure(Throwable cause, boolean outlastsOutages) throws IOException {
        jvm.fail(new RuntimeException(cause), outlastsOutages);
        return Protocol.Failure.read(weir.read().body());
    }

    @Test
    void failuresAreClassifiedByTheirCauses() throws IOException {
        assertEquals(new Protocol.Failure(true, false, "no"), failure(new Refusal("no"), true));
        assertTrue(failure(new NoSuchMethodError(), true).permanent());
        assertTrue(failure(new SuppressRestartsException(new IOException()), true).permanent());
        for (boolean outlasts : List.of(true, false)) {
            assertEquals(outlasts, failure(new SocketException(), outlasts).outage());
        }
    }
}
