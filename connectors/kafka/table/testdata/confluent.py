"""Writes or reads topics with Confluent's serializers: BROKER REGISTRY write|read TOPIC... A topic's name starts with its format."""

import json
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

AVRO = {"type": "record", "name": "Event", "fields": [{"name": "name", "type": "string"}, {"name": "n", "type": "int"}]}
JSON = {"title": "Event", "type": "object", "properties": {"name": {"type": "string"}, "n": {"type": "integer"}}, "required": ["n"]}
FIELDS = [{"name": "name", "number": 1, "type": "TYPE_STRING"}, {"name": "n", "number": 2, "type": "TYPE_INT32"}]
PROTO = descriptor_pb2.FileDescriptorProto(name="event.proto", syntax="proto3", message_type=[{"name": "Event", "field": FIELDS}])
Event = message_factory.GetMessages([PROTO])["Event"]

broker, url, action, *topics = sys.argv[1:]
registry = SchemaRegistryClient({"url": url})


def write(topic: str) -> None:
    where, event = SerializationContext(topic, "value"), {"name": "python", "n": 7}
    if topic.startswith("avro"):
        value = AvroSerializer(registry, json.dumps(AVRO))(event, where)
    elif topic.startswith("json"):
        value = JSONSerializer(Schema(json.dumps(JSON), "JSON"), registry)(event, where)
    else:
        value = ProtobufSerializer(Event, registry)(Event(**event), where)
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
        if topic.startswith("avro"):
            event = AvroDeserializer(registry)(message.value(), where)
        elif topic.startswith("json"):  # validates the message
            event = JSONDeserializer(None, schema_registry_client=registry)(message.value(), where)
        else:
            event = json_format.MessageToDict(ProtobufDeserializer(Event)(message.value(), where))
        print(topic, *(f"{key}={value}" for key, value in sorted(event.items())))
    consumer.close()


for name in topics:
    {"write": write, "read": read}[action](name)
