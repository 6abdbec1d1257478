package weir.jars;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.base.ListSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.state.internal.InternalListState;

/** A ListState with the behaviour of RocksDB: elements are serialized when they are added, and each read returns a new list. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class PackedList extends Cells implements InternalListState {
    /** It is written in the format of ListSerializer. */
    private static final class Content implements Section.Serialized {
        final DataOutputSerializer bytes;
        int size;

        Content(int capacity) {
            bytes = new DataOutputSerializer(Math.max(1, capacity));
        }

        void append(byte[] from, int offset, int length, int elements) {
            try {
                bytes.write(from, offset, length);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            size += elements;
        }

        @Override
        public void writeTo(DataOutputSerializer out) throws IOException {
            out.writeInt(size);
            out.write(bytes.getSharedBuffer(), 0, bytes.length());
        }
    }

    private TypeSerializer elements() {
        return ((ListSerializer) getValueSerializer()).getElementSerializer();
    }

    /** Leaves the state as it is if an element cannot be serialized. to may be null. */
    private Content append(Content to, List values) {
        DataOutputSerializer scratch = backend.scratch;
        scratch.clear();
        for (Object value : values) {
            Packed.append(elements(), Objects.requireNonNull(value, "You cannot add null to a ListState."), scratch);
        }
        Content content = to == null ? new Content(scratch.length()) : to;
        content.append(scratch.getSharedBuffer(), 0, scratch.length(), values.size());
        return content;
    }

    @Override
    Object pack(Object value) {
        return append(null, (List) value);
    }

    @Override
    Object unpack(Object cached) {
        Content content = (Content) cached;
        List list = new ArrayList(content.size);
        DataInputDeserializer in = new DataInputDeserializer(content.bytes.getSharedBuffer(), 0, content.bytes.length());
        try {
            while (list.size() < content.size) {
                list.add(elements().deserialize(in));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return list;
    }

    @Override
    Object parse(byte[] stored) throws IOException {
        Content content = new Content(stored.length);
        content.append(stored, Integer.BYTES, stored.length - Integer.BYTES, new DataInputDeserializer(stored).readInt());
        return content;
    }

    @Override
    public Object get() {
        return read();
    }

    @Override
    public Object getInternal() {
        return read();
    }

    @Override
    public void add(Object value) {
        addAll(List.of(Objects.requireNonNull(value, "You cannot add null to a ListState.")));
    }

    @Override
    public void addAll(List values) {
        if (!values.isEmpty()) {
            Slot slot = slot();
            store(slot, append((Content) cached(slot), values));
        }
    }

    @Override
    public void update(List values) {
        write(values.isEmpty() ? null : values);
    }

    @Override
    public void updateInternal(Object values) {
        update((List) values);
    }

    @Override
    public void mergeNamespaces(Object target, Collection sources) {
        for (Object source : sources == null ? List.of() : sources) {
            Slot from = slot(source), to = slot(target);
            Content moved = (Content) cached(from);
            store(from, null);
            Content merged = (Content) cached(to);
            if (merged != null && moved != null) {
                merged.append(moved.bytes.getSharedBuffer(), 0, moved.bytes.length(), moved.size);
            }
            store(to, merged == null ? moved : merged);
        }
    }
}
