package weir.jars;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.TypeSerializerSnapshot;
import org.apache.flink.api.common.typeutils.base.ListSerializer;
import org.apache.flink.api.common.typeutils.base.MapSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.core.memory.DataOutputViewStreamWrapper;
import org.apache.flink.runtime.state.CompositeKeySerializationUtils;
import org.apache.flink.runtime.state.KeyGroupRange;
import org.apache.flink.runtime.state.KeyGroupRangeOffsets;
import org.apache.flink.runtime.state.KeyGroupsSavepointStateHandle;
import org.apache.flink.runtime.state.KeyedBackendSerializationProxy;
import org.apache.flink.runtime.state.metainfo.StateMetaInfoSnapshot;
import org.apache.flink.runtime.state.metainfo.StateMetaInfoSnapshot.BackendStateType;
import org.apache.flink.runtime.state.metainfo.StateMetaInfoSnapshot.CommonOptionsKeys;
import org.apache.flink.runtime.state.metainfo.StateMetaInfoSnapshot.CommonSerializerKeys;
import org.apache.flink.streaming.api.operators.TimerSerializer;

/** Writes the StateTables of one operator in Flink's canonical format, which KeyedImport describes. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class KeyedExport {
    private static final int LAST_OF_STATE = 0x80;
    private static final int LIST_DELIMITER = ',';

    /** One way in which a state is stored. Its kind is not UNKNOWN. */
    private record Form(Header header, Header.Kind kind, TypeSerializer[] serializers) {}

    private final StateTable table;
    private final ClassLoader loader;
    private final int groupBytes;
    private final Set<String> guessed;
    /** By the name of the state and the bytes of its header. */
    private final Map<String, Map<ByteBuffer, Form>> forms = new HashMap<>();
    private final DataOutputSerializer prefix = Wire.buffer();
    /** The last pair, which waits until it is known whether its state has another. It is empty at the start of a state. */
    private final DataOutputSerializer pair = Wire.buffer();
    private DataOutputViewStreamWrapper out;
    private int stateNumber;

    /** guessed gets the names of the states whose kind is not stored. */
    KeyedExport(StateTable table, int groups, ClassLoader loader, Set<String> guessed) {
        this.table = table;
        this.loader = loader;
        this.guessed = guessed;
        groupBytes = CompositeKeySerializationUtils.computeRequiredBytesInKeyGroupPrefix(groups);
    }

    /** Writes the file of one subtask. Returns null, and writes nothing, if that has declared no state. */
    KeyGroupsSavepointStateHandle write(KeyGroupRange range, Export.Output file) throws IOException {
        Map<String, Form> states = new TreeMap<>();
        for (int group : range) { // the file begins with the states of all key groups
            for (String name : entriesOf(group).keySet()) {
                if (!states.containsKey(name)) {
                    states.put(name, formOf(group, name));
                }
            }
        }
        if (states.isEmpty()) {
            return null;
        }
        out = new DataOutputViewStreamWrapper(file);
        List<String> names = List.copyOf(states.keySet());
        TypeSerializer first = states.get(names.get(0)).serializers[0];
        new KeyedBackendSerializationProxy(first instanceof TimerSerializer timers ? timers.getKeySerializer() : first,
            names.stream().map(name -> describe(name, states.get(name))).toList(), false).write(out);
        KeyGroupRangeOffsets offsets = new KeyGroupRangeOffsets(range);
        for (int group : range) {
            long start = file.position();
            for (var state : entriesOf(group).entrySet()) {
                if (!state.getValue().isEmpty()) {
                    stateNumber = names.indexOf(state.getKey());
                    writeState(group, state.getKey(), state.getValue());
                }
            }
            if (file.position() > start) {
                out.writeShort(KeyedImport.END_OF_GROUP);
                offsets.setKeyGroupOffset(group, start);
            }
        }
        return new KeyGroupsSavepointStateHandle(offsets, file.finish());
    }

    /** Returns the keys of the entries of each state. */
    private Map<String, List<byte[]>> entriesOf(int group) throws IOException {
        Map<String, List<byte[]>> states = new TreeMap<>();
        for (byte[] key : table.scan(ByteBuffer.allocate(Short.BYTES).putShort((short) group).array()).keys()) {
            DataInputDeserializer in = new DataInputDeserializer(key, Short.BYTES, key.length - Short.BYTES);
            String name = in.readUTF();
            List<byte[]> entries = states.computeIfAbsent(name, n -> new ArrayList<>());
            int kind = in.readByte();
            if (kind == StateTable.ENTRY) {
                entries.add(key);
            } else if (kind != StateTable.HEADER && kind != StateTable.PAGE) {
                throw new Refusal("state \"" + name + "\" has entries of an unknown kind: convert it with the release that has written it");
            }
        }
        return states;
    }

    private Form formOf(int group, String name) throws IOException {
        byte[] stored = table.get(List.of(StateTable.prefix(group, name, StateTable.HEADER))).get(0);
        Map<ByteBuffer, Form> known = forms.computeIfAbsent(name, n -> new LinkedHashMap<>());
        if (!known.containsKey(ByteBuffer.wrap(stored))) {
            Header header = Header.parse(stored, loader);
            TypeSerializer[] serializers = header.serializers();
            Header.Kind kind = header.kind();
            if (kind == Header.Kind.UNKNOWN) { // Flink checks the kind, so a wrong guess fails there
                guessed.add(name);
                kind = serializers[2] instanceof ListSerializer ? Header.Kind.LIST
                    : serializers[2] instanceof MapSerializer ? Header.Kind.MAP : Header.Kind.VALUE;
            }
            Form form = new Form(header, kind, serializers);
            if (!known.isEmpty()) {
                checkAlike(name, known.values().iterator().next(), form);
            }
            known.put(ByteBuffer.wrap(stored), form);
        }
        return known.get(ByteBuffer.wrap(stored));
    }

    /** Flink reads all key groups of a subtask with the same serializers. */
    private void checkAlike(String name, Form a, Form b) throws IOException {
        if (a.kind != b.kind || !a.header.sharesEncoding(b.header, loader)) {
            throw new Refusal("state \"" + name + "\" has several types, because only some subtasks have used it since an upgrade: "
                + "declare it in open(), resume the job, and take another savepoint");
        }
    }

    private static StateMetaInfoSnapshot describe(String name, Form form) {
        List<TypeSerializerSnapshot<?>> snapshots = form.header.snapshots();
        String values = CommonSerializerKeys.VALUE_SERIALIZER.toString();
        if (form.kind == Header.Kind.TIMERS) {
            return new StateMetaInfoSnapshot(name, BackendStateType.PRIORITY_QUEUE, Map.of(), Map.of(values, snapshots.get(0)));
        }
        return new StateMetaInfoSnapshot(name, BackendStateType.KEY_VALUE,
            Map.of(CommonOptionsKeys.KEYED_STATE_TYPE.toString(), form.kind.name()),
            new TreeMap<>(Map.of(CommonSerializerKeys.NAMESPACE_SERIALIZER.toString(), snapshots.get(1), values, snapshots.get(2))));
    }

    private void writeState(int group, String name, List<byte[]> keys) throws IOException {
        Form form = formOf(group, name);
        int from = StateTable.prefix(group, name, StateTable.ENTRY).length;
        table.forEach(keys, (key, value) -> {
            setPrefix(group, form, Arrays.copyOfRange(key, from, key.length));
            PageTree tree = form.header.isTree(value) ? new PageTree(table.pages(group, name), value)
                : form.kind == Header.Kind.MAP ? new PageTree(table.pages(group, name), PackedMap.split(form.serializers[2], value)) : null;
            if (form.kind == Header.Kind.LIST) {
                writeList(((ListSerializer) form.serializers[2]).getElementSerializer(), tree, value);
            } else if (tree != null) {
                tree.forEach(item -> writePair(item.key(), item.value()));
            } else {
                writePair(Packed.NOTHING, value);
            }
        });
        if (pair.length() > 0) {
            pair.getSharedBuffer()[Integer.BYTES] |= (byte) LAST_OF_STATE;
            flushPair();
        }
    }

    private void setPrefix(int group, Form form, byte[] key) throws IOException {
        TypeSerializer[] parts = form.serializers;
        prefix.clear();
        CompositeKeySerializationUtils.writeKeyGroup(group, groupBytes, prefix);
        if (form.kind != Header.Kind.TIMERS && CompositeKeySerializationUtils.isAmbiguousKeyPossible(parts[0], parts[1])) {
            DataInputDeserializer in = new DataInputDeserializer(key);
            CompositeKeySerializationUtils.writeKey(parts[0].deserialize(in), parts[0], prefix, true);
            CompositeKeySerializationUtils.writeNameSpace(parts[1].deserialize(in), parts[1], prefix, true);
        } else {
            prefix.write(key);
        }
    }

    /** tree is null if value has the whole list. */
    private void writeList(TypeSerializer elements, PageTree tree, byte[] value) throws IOException {
        DataOutputSerializer list = Wire.buffer();
        if (tree == null) {
            delimit(elements, value, list);
        } else {
            tree.forEach(chunk -> delimit(elements, chunk.value(), list));
        }
        if (list.length() > 0) {
            writePair(Packed.NOTHING, Arrays.copyOf(list.getSharedBuffer(), list.length() - 1));
        }
    }

    private static void delimit(TypeSerializer elements, byte[] chunk, DataOutputSerializer to) throws IOException {
        DataInputDeserializer in = new DataInputDeserializer(chunk);
        for (int n = in.readInt(); n > 0; n--) {
            int from = in.getPosition();
            elements.deserialize(in);
            to.write(chunk, from, in.getPosition() - from);
            to.writeByte(LIST_DELIMITER);
        }
    }

    /** The key is the prefix and this suffix. */
    private void writePair(byte[] suffix, byte[] value) throws IOException {
        if (pair.length() == 0) {
            out.writeShort(stateNumber);
        }
        flushPair();
        pair.writeInt(prefix.length() + suffix.length);
        pair.write(prefix.getSharedBuffer(), 0, prefix.length());
        pair.write(suffix);
        Wire.writeBytes(pair, value);
    }

    private void flushPair() throws IOException {
        out.write(pair.getSharedBuffer(), 0, pair.length());
        pair.clear();
    }
}
