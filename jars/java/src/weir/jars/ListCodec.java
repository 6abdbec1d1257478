package weir.jars;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.api.common.typeutils.base.ListSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;

/** Applies a Codec to the elements of a list, which follow its size. */
final class ListCodec extends Codec {
    private final Codec elements;

    ListCodec(ListSerializer<?> serializer) {
        super(serializer);
        elements = of(serializer.getElementSerializer());
    }

    @Override
    void write(Object value, DataOutputSerializer out) throws IOException {
        Wire.writeList(out, (List<?>) value, element -> elements.write(element, out));
    }

    @Override
    Object read(DataInputDeserializer in) throws IOException {
        int size = in.readInt();
        List<Object> list = new ArrayList<>(size);
        while (list.size() < size) {
            list.add(elements.read(in));
        }
        return list;
    }
}
