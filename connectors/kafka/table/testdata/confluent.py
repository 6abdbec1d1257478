"""Writes or reads topics with Confluent's serializers: BROKER REGISTRY write|evolve|read TOPIC...

A topic's name starts with its format.
"""

import json
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory
from google.type import dayofweek_pb2

AVRO = {"type": "record", "name": "Event", "fields": [{"name": "name", "type": "string"}, {"name": "n", "type": "int"}]}
JSON = {"title": "Event", "type": "object", "properties": {"name": {"type": "string"}, "n": {"type": "integer"}}, "required": ["n"]}
FIELDS = [{"name": "name", "number": 1, "type": "TYPE_STRING"}, {"name": "n", "number": 2, "type": "TYPE_INT32"}]
PROTO = descriptor_pb2.FileDescriptorProto(name="event.proto", syntax="proto3", message_type=[{"name": "Event", "field": FIELDS}])
Event = message_factory.GetMessages([PROTO])["Event"]

broker, url, action, *topics = sys.argv[1:]
registry = SchemaRegistryClient({"url": url})


def write(topic: str) -> None:
    where, event = SerializationContext(topic, "value"), {"name": "python", "n": 7}
    if topic.startswith("bytes"):
        value = AvroSerializer(registry, '"bytes"')(b"python", where)
    elif topic.startswith("avro"):
        value = AvroSerializer(registry, json.dumps(AVRO))(event, where)
    elif topic.startswith("json"):
        value = JSONSerializer(Schema(json.dumps(JSON), "JSON"), registry)(event, where)
    else:
        value = ProtobufSerializer(Event, registry)(Event(**event), where)
    send(topic, value)


def evolve(topic: str) -> None:
    """Writes two versions of a message with a map and a built-in import. The second renames, widens, and adds to an enum."""
    days = descriptor_pb2.FileDescriptorProto.FromString(dayofweek_pb2.DESCRIPTOR.serialized_pb)
    pair = [{"name": "key", "number": 1, "type": "TYPE_STRING"}, {"name": "value", "number": 2, "type": "TYPE_INT32"}]
    entry = {"name": "TagsEntry", "field": pair, "options": {"map_entry": True}}
    for name, width, kinds in ("name", "TYPE_INT32", "AB"), ("title", "TYPE_INT64", "ABC"):
        fields = [
            {"name": name, "number": 1, "type": "TYPE_STRING"},
            {"name": "n", "number": 2, "type": width},
            {"name": "kind", "number": 3, "type": "TYPE_ENUM", "type_name": ".shop.Kind"},
            {"name": "tags", "number": 4, "type": "TYPE_MESSAGE", "type_name": ".shop.Item.TagsEntry", "label": "LABEL_REPEATED"},
            {"name": "due", "number": 5, "type": "TYPE_ENUM", "type_name": ".google.type.DayOfWeek"},
        ]
        file = descriptor_pb2.FileDescriptorProto(
            name="item.proto",
            package="shop",
            syntax="proto3",
            dependency=[days.name],
            enum_type=[{"name": "Kind", "value": [{"name": kind, "number": i} for i, kind in enumerate(kinds)]}],
            message_type=[{"name": "Item", "field": fields, "nested_type": [entry]}],
        )
        item = message_factory.GetMessages([days, file])["shop.Item"]
        message = item(**{name: name}, n=len(kinds), kind=kinds[-1], tags={"x": 1}, due="FRIDAY")
        send(topic, ProtobufSerializer(item, registry)(message, SerializationContext(topic, "value")))


def send(topic: str, value: bytes) -> None:
    producer = Producer({"bootstrap.servers": broker})
    producer.produce(topic, value)
    producer.flush()


def read(topic: str) -> None:
    where = SerializationContext(topic, "value")
    consumer = Consumer({"bootstrap.servers": broker, "group.id": "test", "enable.partition.eof": True, "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
    while not (message := consumer.poll(60)).error():
        if message.value() is None:
            continue
        if topic.startswith("bytes"):
            event = {"value": AvroDeserializer(registry)(message.value(), where)}
        elif topic.startswith("avro"):
            event = AvroDeserializer(registry)(message.value(), where)
        elif topic.startswith("json"):  # validates the message
            event = JSONDeserializer(None, schema_registry_client=registry)(message.value(), where)
        else:
            event = json_format.MessageToDict(ProtobufDeserializer(Event)(message.value(), where))
        print(topic, *(f"{key}={value}" for key, value in sorted(event.items())))
    consumer.close()


for name in topics:
    {"write": write, "evolve": evolve, "read": read}[action](name)
