package weir.jars;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.base.ListSerializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.state.internal.InternalListState;

/**
 * A ListState with the behaviour of RocksDB: elements are serialized when they are added, and each read returns a new list. A short list
 * is one Chunk. A long one is a PageTree of chunks under ascending numbers.
 */
@SuppressWarnings({"unchecked", "rawtypes"})
final class PackedList extends Cells implements InternalListState, Expiry.Paged {
    /** The size in bytes from which a chunk of a tree takes no more elements. Adding an element copies the last chunk. */
    private static final int CHUNK_BYTES = 512;

    /** Consecutive elements, in the format of ListSerializer. */
    private static final class Chunk implements Section.Serialized {
        private byte[] bytes;
        private int length;

        /** Never modifies the array, because it is full. */
        Chunk(byte[] list) {
            bytes = list;
            length = list.length;
        }

        /** spare is how many further bytes it allocates if it has to grow. */
        Chunk add(byte[] list, int spare) {
            int added = list.length - Integer.BYTES;
            if (length + added >= bytes.length) {
                bytes = Arrays.copyOf(bytes, length + added + spare);
            }
            System.arraycopy(list, Integer.BYTES, bytes, length, added);
            length += added;
            ByteBuffer.wrap(bytes).putInt(0, ByteBuffer.wrap(bytes).getInt() + ByteBuffer.wrap(list).getInt());
            return this;
        }

        byte[] copy() {
            return Arrays.copyOf(bytes, length);
        }

        @Override
        public void writeTo(DataOutputSerializer out) throws IOException {
            out.write(bytes, 0, length);
        }
    }

    /** Serializes all elements before the state is changed, because one of them may fail. */
    private List<byte[]> chunks(List values) {
        TypeSerializer elements = ((ListSerializer) getValueSerializer()).getElementSerializer();
        List<byte[]> chunks = new ArrayList<>(1);
        DataOutputSerializer out = backend.scratch;
        for (Iterator rest = values.iterator(); rest.hasNext();) {
            out.clear();
            int count = 0;
            for (; rest.hasNext() && out.length() < CHUNK_BYTES; count++) {
                Packed.append(elements, Objects.requireNonNull(rest.next(), "You cannot add null to a ListState."), out);
            }
            chunks.add(ByteBuffer.allocate(Integer.BYTES + out.length()).putInt(count).put(out.getSharedBuffer(), 0, out.length()).array());
        }
        return chunks;
    }

    /** Adds the bytes of a chunk to a list as the cache has it, or to null. Returns the list. */
    static Section.Serialized append(Object list, byte[] chunk, Supplier<PageTree.Store> pages) {
        if (list == null) {
            return new Chunk(chunk);
        } else if (list instanceof Chunk only && only.length + chunk.length <= PageTree.PAGE_BYTES) {
            return only.add(chunk, only.length / 2);
        }
        PageTree tree = list instanceof PageTree existing ? existing : new PageTree(pages.get());
        if (list instanceof Chunk only) {
            tree.put(new byte[Long.BYTES], only.copy());
        }
        PageTree.Item last = tree.last();
        if (last.value().length < CHUNK_BYTES) {
            tree.put(last.key(), new Chunk(last.value()).add(chunk, 0).bytes);
        } else {
            tree.put(ByteBuffer.allocate(Long.BYTES).putLong(ByteBuffer.wrap(last.key()).getLong() + 1).array(), chunk);
        }
        return tree;
    }

    /** Stores a list, which may be null, with further chunks. */
    private void extend(Slot slot, Object list, List<byte[]> chunks) {
        Object extended = list;
        for (byte[] chunk : chunks) {
            extended = append(extended, chunk, () -> pages(slot.key()));
        }
        store(slot, extended);
    }

    private List elementsOf(byte[] chunk) {
        return (List) deserialize(chunk);
    }

    @Override
    Object pack(Object value) {
        return new Chunk(serialize(value));
    }

    @Override
    Object unpack(Object cached) {
        if (cached instanceof Chunk only) {
            return elementsOf(only.bytes);
        }
        List list = new ArrayList();
        ((PageTree) cached).forEach(chunk -> list.addAll(elementsOf(chunk.value())));
        return list;
    }

    @Override
    Object parse(Object key, byte[] stored) throws IOException {
        return PageTree.isRoot(stored) ? new PageTree(pages(key), stored) : new Chunk(stored);
    }

    @Override
    public int partSize() {
        return 1;
    }

    @Override
    public Object unpackPart(List<PageTree.Item> part) {
        return elementsOf(part.get(0).value());
    }

    @Override
    public void retain(Slot slot, List<PageTree.Item> part, Object rest) {
        store(slot, (PageTree) cached(slot), part.get(0).key(), rest == null ? null : ((Chunk) pack(rest)).bytes);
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
            extend(slot, cached(slot), chunks(values));
        }
    }

    @Override
    public void update(List values) {
        extend(slot(), null, chunks(values));
    }

    @Override
    public void updateInternal(Object values) {
        update((List) values);
    }

    @Override
    public void mergeNamespaces(Object target, Collection sources) {
        for (Object source : sources == null ? List.of() : sources) {
            Slot from = slot(source), to = slot(target);
            Object moved = from.equals(to) ? null : cached(from);
            if (moved instanceof PageTree tree) {
                tree.forEach(chunk -> extend(to, cached(to), List.of(chunk.value())));
                store(from, null);
            } else if (moved instanceof Chunk only) {
                extend(to, cached(to), List.of(only.copy()));
                store(from, null);
            }
        }
    }
}
