package weir.jars;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import org.apache.flink.api.common.serialization.SerializerConfigImpl;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.junit.jupiter.api.Test;

class HeaderTest {
    public enum Side { EAST, WEST }

    public static class Order {
        public Side side;
        /** Has Kryo's serializer. */
        public Object extra;
    }

    public static class Refund extends Order {
        public int amount;
    }

    /** Returns the bytes of the header after some orders were written. */
    private static String headerAfter(Order... orders) throws IOException {
        TypeSerializer<List<Order>> serializer = Types.LIST(Types.POJO(Order.class)).createSerializer(new SerializerConfigImpl());
        serializer.serialize(List.of(orders), Wire.buffer());
        Header header = new Header(Header.Kind.LIST, false, List.of(serializer.snapshotConfiguration()));
        return new String(header.serialize().getCopyOfBuffer(), ISO_8859_1);
    }

    private boolean shareEncoding(String a, String b) throws IOException {
        assertNotEquals(a, b);
        ClassLoader loader = getClass().getClassLoader();
        return Header.parse(a.getBytes(ISO_8859_1), loader).sharesEncoding(Header.parse(b.getBytes(ISO_8859_1), loader), loader);
    }

    @Test
    void subclassesDoNotChangeTheEncoding() throws IOException {
        assertTrue(shareEncoding(headerAfter(), headerAfter(new Refund())));
        assertTrue(shareEncoding(headerAfter(new Refund()), headerAfter()));
    }

    @Test
    void theOrderOfAnEnumChangesTheEncoding() throws IOException {
        String now = headerAfter(), earlier = now.replace("EAST\0\4WEST", "WEST\0\4EAST");
        assertFalse(shareEncoding(now, earlier));
        assertFalse(shareEncoding(earlier, now));
    }
}
