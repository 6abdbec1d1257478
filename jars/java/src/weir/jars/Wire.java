package weir.jars;

import java.io.DataInput;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.throwable.ThrowableClassifier;
import org.apache.flink.runtime.throwable.ThrowableType;
import org.apache.flink.util.ExceptionUtils;
import org.apache.flink.util.IOUtils;
import org.apache.flink.util.InstantiationUtil;
import org.apache.flink.util.function.SupplierWithException;
import org.apache.flink.util.function.ThrowingConsumer;

/** The frames of one session. protocol.go describes the protocol. */
final class Wire {
    /** The size in bytes from which OUTPUT and CHANGES are sent before the request is done. Most then fit a buffer of 128 KB. */
    static final int FRAME_BYTES = 120 << 10;

    /** A request of up to so many bytes takes one system call. */
    private static final int READ_BYTES = 8 << 10;
    /** The largest buffer that is kept for the next OP_INPUT. */
    private static final int KEPT_BYTES = 320 << 10;
    private static final long BATCH_MILLIS = 5;

    record Request(int op, DataInputDeserializer body) {}

    interface Writer {
        void write(DataOutputSerializer out) throws IOException;
    }

    /** Runs before each WAKE is sent, on the thread that asks for it. */
    volatile Runnable beforeWake = () -> {};
    private final SocketChannel channel;
    private final ByteBuffer received = ByteBuffer.allocateDirect(READ_BYTES).flip();
    private byte[] kept = {};
    /** The monitor guards it. */
    private final DataOutputSerializer unsent = buffer();
    /** Sends WAKE. Another thread might be interrupted while it writes, which would close the connection. */
    private final ScheduledExecutorService waker = new ScheduledThreadPoolExecutor(1, new ThreadPoolExecutor.DiscardPolicy());
    private final AtomicBoolean woken = new AtomicBoolean();
    private final AtomicBoolean wokenSoon = new AtomicBoolean();
    /** Whether a request is being served. The monitor guards it. */
    private boolean serving;

    Wire(SocketChannel channel) {
        this.channel = channel;
    }

    /** Returns null when Weir has ended the session. The body of an OP_INPUT is valid until the next one. */
    Request read() throws IOException {
        byte[] header = new byte[Protocol.HEADER_BYTES];
        if (!fill(header, header.length)) {
            return null;
        }
        int length = ByteBuffer.wrap(header).getInt();
        boolean reuses = header[4] == Protocol.OP_INPUT && length <= KEPT_BYTES;
        if (reuses && length > kept.length) {
            kept = new byte[length];
        }
        byte[] body = reuses ? kept : new byte[length];
        if (!fill(body, length)) {
            throw new EOFException();
        }
        synchronized (this) {
            serving = true;
            notifyAll();
        }
        return new Request(header[4], new DataInputDeserializer(body, 0, length));
    }

    DataInputDeserializer answer() throws IOException {
        Request answer = read();
        if (answer == null || answer.op != Protocol.OP_ANSWER) {
            throw new EOFException("Weir has ended the session");
        }
        return answer.body;
    }

    /** Asks for a request, unless that was done since the last {@link #awake}. Any thread may call it. */
    void wake() {
        if (!woken.getAndSet(true)) {
            beforeWake.run();
            waker.submit(() -> {
                write(Protocol.REPLY_WAKE, buffer());
                return null;
            });
        }
    }

    /** Calls wake after a pause, in which more records can join the batch. */
    void wakeSoon() {
        if (!wokenSoon.get() && !wokenSoon.getAndSet(true)) {
            waker.schedule(() -> {
                wokenSoon.set(false);
                wake();
            }, BATCH_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    void every(long millis, Runnable work) {
        waker.scheduleWithFixedDelay(work, millis, millis, TimeUnit.MILLISECONDS);
    }

    /** Is called before the work that wake has announced. */
    void awake() {
        woken.set(false);
    }

    private boolean fill(byte[] bytes, int length) throws IOException {
        for (ByteBuffer to = ByteBuffer.wrap(bytes, 0, length); to.hasRemaining();) {
            int read = Math.min(received.remaining(), to.remaining());
            if (read > 0) {
                received.get(bytes, to.position(), read);
                to.position(to.position() + read);
            } else if (to.remaining() >= READ_BYTES) {
                read = channel.read(to);
            } else {
                read = channel.read(received.clear());
                received.flip();
            }
            if (read < 0) {
                return false;
            }
        }
        return true;
    }

    /** Sends body and clears it. The thread of a SourceFunction may have to wait for a request. */
    synchronized void send(int op, DataOutputSerializer body) throws IOException {
        awaitRequest(() -> true);
        write(op, body);
    }

    /** Sends and removes all bodies, in their order even if several threads call it. */
    synchronized void sendAll(int op, Queue<DataOutputSerializer> bodies) throws IOException {
        awaitRequest(() -> !bodies.isEmpty());
        while (serving && !bodies.isEmpty()) {
            write(op, bodies.remove());
        }
    }

    private void awaitRequest(BooleanSupplier needed) throws IOException {
        try {
            while (!serving && needed.getAsBoolean()) {
                wake();
                wait();
            }
        } catch (InterruptedException e) {
            throw new InterruptedIOException();
        }
    }

    private synchronized void write(int op, DataOutputSerializer body) throws IOException {
        Thread.interrupted(); // a function may have left the flag set, which would close the connection
        serving &= op != Protocol.REPLY_DONE && op != Protocol.REPLY_FAILED;
        addHeader(op, body);
        ByteBuffer[] frames = {unsent.wrapAsByteBuffer(), body.wrapAsByteBuffer()};
        unsent.clear();
        while (frames[0].hasRemaining() || frames[1].hasRemaining()) {
            channel.write(frames);
        }
        body.clear();
    }

    /** Is send for a frame that another of the same request follows at once. Weir then wakes up only once for both. */
    synchronized void sendWithNext(int op, DataOutputSerializer body) throws IOException {
        addHeader(op, body);
        unsent.write(body.getSharedBuffer(), 0, body.length());
        body.clear();
    }

    private void addHeader(int op, DataOutputSerializer body) throws IOException {
        unsent.writeInt(body.length());
        unsent.writeByte(op);
    }

    void done(DataOutputSerializer body) throws IOException {
        send(Protocol.REPLY_DONE, body);
    }

    void fail(Throwable failure, boolean outlastsOutages) {
        Optional<Refusal> refusal = ExceptionUtils.findThrowable(failure, Refusal.class);
        boolean unlinked = ExceptionUtils.findThrowable(failure, Wire::isUnlinked).isPresent();
        String advice = unlinked ? "the jar lacks a library, or has one that does not fit Flink " + Release.NAME + ": " : "";
        DataOutputSerializer body = buffer();
        try {
            boolean outage = outlastsOutages && ExceptionUtils.findThrowable(failure, Wire::isOutage).isPresent();
            String message = refusal.map(Refusal::getMessage).orElseGet(() -> advice + Causes.describe(failure));
            new Protocol.Failure(refusal.isPresent() || unlinked || suppressesRestarts(failure), outage, message).write(body);
            write(Protocol.REPLY_FAILED, body);
        } catch (IOException ignored) {
            // Weir has ended the session.
        }
    }

    /** Reports whether a class or a method is missing, which no restart changes. */
    private static boolean isUnlinked(Throwable e) {
        return e instanceof IncompatibleClassChangeError
            || e instanceof NoClassDefFoundError && e.getCause() instanceof ClassNotFoundException;
    }

    /** Finds SuppressRestartsException, and the exceptions that have its annotation. */
    private static boolean suppressesRestarts(Throwable e) {
        return ThrowableClassifier.findThrowableOfThrowableType(e, ThrowableType.NonRecoverableError).isPresent();
    }

    private static boolean isOutage(Throwable e) {
        return e instanceof SocketException || e instanceof UnknownHostException || e.getClass().getName().endsWith("TimeoutException");
    }

    void close() {
        waker.shutdownNow();
        IOUtils.closeQuietly(channel);
    }

    static DataOutputSerializer operatorEvent(int step, Object event) throws IOException {
        DataOutputSerializer out = buffer();
        out.writeByte(Protocol.EVENT_OPERATOR);
        out.writeShort(step);
        writeBytes(out, InstantiationUtil.serializeObject(event));
        return out;
    }

    static DataOutputSerializer buffer() {
        return new DataOutputSerializer(64);
    }

    static byte[] readBytes(DataInput in) throws IOException {
        byte[] bytes = new byte[in.readInt()];
        in.readFully(bytes);
        return bytes;
    }

    static String readText(DataInputDeserializer in) throws IOException {
        return new String(readBytes(in), StandardCharsets.UTF_8);
    }

    static void writeBytes(DataOutputSerializer out, byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    static void writeBytes(DataOutputSerializer out, DataOutputSerializer bytes) throws IOException {
        out.writeInt(bytes.length());
        out.write(bytes.getSharedBuffer(), 0, bytes.length());
    }

    static <T> List<T> readList(DataInput in, SupplierWithException<T, IOException> element) throws IOException {
        List<T> list = new ArrayList<>();
        for (int n = in.readInt(); n > 0; n--) {
            list.add(element.get());
        }
        return list;
    }

    static <T> void writeList(DataOutputSerializer out, List<T> list, ThrowingConsumer<T, IOException> writer) throws IOException {
        out.writeInt(list.size());
        for (T element : list) {
            writer.accept(element);
        }
    }

    static void writeText(DataOutputSerializer out, String text) throws IOException {
        writeBytes(out, text.getBytes(StandardCharsets.UTF_8));
    }
}
