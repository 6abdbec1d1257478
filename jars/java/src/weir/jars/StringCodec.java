package weir.jars;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.apache.flink.api.common.typeutils.base.StringSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;

/** Moves ASCII text in one piece. Flink's format is the length plus one, or 0 for null, and then each char, all as varints. */
final class StringCodec extends Codec {
    /** A byte of a varint has so many bits of the number, and a flag that says that more follow. */
    private static final int BITS = 7, MORE = 1 << BITS;
    /** A longer string gets a buffer of its own, so that no field keeps much memory. */
    private static final int KEPT_BYTES = 1024;
    /** Java decodes each byte that is not ASCII to this character. */
    private static final int REPLACEMENT = 0xFFFD;

    private byte[] kept = {};

    StringCodec() {
        super(StringSerializer.INSTANCE);
    }

    private byte[] buffer(int length) {
        if (length > KEPT_BYTES) {
            return new byte[length];
        } else if (length > kept.length) {
            kept = new byte[Math.min(2 * length, KEPT_BYTES)];
        }
        return kept;
    }

    private static boolean isAscii(String text) {
        int bits = 0;
        for (int i = 0; i < text.length(); i++) {
            bits |= text.charAt(i);
        }
        return bits < MORE;
    }

    @Override
    void write(Object value, DataOutputSerializer out) throws IOException {
        if (!(value instanceof String text && isAscii(text))) {
            super.write(value, out);
            return;
        }
        int length = text.length(), rest = length + 1;
        for (; rest >= MORE; rest >>>= BITS) {
            out.write(rest | MORE);
        }
        out.write(rest);
        byte[] bytes = buffer(length);
        text.getBytes(0, length, bytes, 0);
        out.write(bytes, 0, length);
    }

    @Override
    Object read(DataInputDeserializer in) throws IOException {
        int start = in.getPosition(), length = -1;
        for (int shift = 0, next = MORE; next >= MORE; shift += BITS) {
            next = in.readUnsignedByte();
            length += next % MORE << shift;
        }
        if (length < 0 || length > in.available()) {
            return reread(in, start);
        }
        byte[] bytes = buffer(length);
        in.readFully(bytes, 0, length);
        String text = new String(bytes, 0, length, StandardCharsets.US_ASCII);
        return text.indexOf(REPLACEMENT) < 0 ? text : reread(in, start);
    }

    @Override
    Object copy(Object value) {
        return String.class.cast(value);
    }
}
