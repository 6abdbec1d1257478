package weir.jars;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.EOFException;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.flink.api.common.serialization.SerializerConfigImpl;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.base.ListSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.junit.jupiter.api.Test;

/** Flink's serializers are the reference. */
@SuppressWarnings({"unchecked", "rawtypes"})
class CodecTest {
    public static class Part {
        public String text = "preset";
    }

    public static class NumberedPart extends Part {
        public long number = 7;
    }

    public static class RegisteredPart extends Part {}

    public record Point(int x, String label) {}

    public static class Whole {
        public String text = "preset";
        public long large;
        public int small;
        public double real;
        public boolean flag;
        public Long boxed;
        public byte[] bytes;
        public Part part;
        public Point point;
        public transient int skipped = 5;
    }

    private final Random random = new Random(1);

    private <T> T any(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private String text() {
        StringBuilder text = new StringBuilder();
        random.ints(any(0, 1, 9, 126, 127, 128, 1024, 1025, 16_383), 0, 0x80).forEach(text::appendCodePoint);
        if (random.nextBoolean()) {
            text.insert(random.nextInt(text.length() + 1), Character.toChars(any(0x80, 0xFF, 0x100, 0xD800, 0xFFFD, 0x1F600)));
        }
        return random.nextInt(10) == 0 ? null : text.toString();
    }

    private Whole whole() {
        Whole whole = new Whole();
        whole.text = text();
        whole.large = random.nextLong();
        whole.small = random.nextInt();
        whole.real = any(-0.0, Double.NaN, random.nextDouble());
        whole.flag = random.nextBoolean();
        whole.boxed = any(null, 3L);
        whole.bytes = any(null, new byte[] {1});
        whole.part = any(null, new Part(), new NumberedPart(), new RegisteredPart());
        whole.point = any(null, new Point(1, text()));
        return whole;
    }

    private static TypeSerializer serializer(Class<?> type) {
        SerializerConfigImpl config = new SerializerConfigImpl();
        config.registerPojoType(RegisteredPart.class);
        return TypeInformation.of(type).createSerializer(config);
    }

    private static byte[] flinksBytes(Codec codec, Object value) throws IOException {
        DataOutputSerializer out = Wire.buffer();
        codec.serializer.serialize(value, out);
        return out.getCopyOfBuffer();
    }

    private static void check(Codec codec, Object value) throws IOException {
        byte[] expected = flinksBytes(codec, value);
        DataOutputSerializer out = Wire.buffer();
        codec.write(value, out);
        assertArrayEquals(expected, out.getCopyOfBuffer());
        DataInputDeserializer in = new DataInputDeserializer(expected);
        assertArrayEquals(expected, flinksBytes(codec, codec.read(in)));
        assertEquals(0, in.available());
        assertArrayEquals(expected, flinksBytes(codec, codec.copy(value)));
    }

    @Test
    void valuesHaveFlinksBytes() throws IOException {
        Codec texts = Codec.of(serializer(String.class)), wholes = Codec.of(serializer(Whole.class));
        Codec lists = Codec.of(new ListSerializer(wholes.serializer));
        assertInstanceOf(PojoCodec.class, wholes);
        for (int i = 0; i < 500; i++) {
            check(texts, text());
            check(wholes, whole());
            check(lists, any(List.of(), Arrays.asList(whole(), null, whole())));
        }
    }

    @Test
    void copySharesNothingMutableAndRunsTheConstructor() {
        Whole whole = new Whole();
        whole.part = new Part();
        whole.bytes = new byte[1];
        whole.skipped = 0;
        Whole copy = (Whole) Codec.of(serializer(Whole.class)).copy(whole);
        assertNotSame(whole.part, copy.part);
        assertNotSame(whole.bytes, copy.bytes);
        assertEquals(5, copy.skipped);
    }

    @Test
    void truncatedTextIsRefused() {
        assertThrows(EOFException.class, () -> new StringCodec().read(new DataInputDeserializer(new byte[] {5, 'a'})));
    }
}
