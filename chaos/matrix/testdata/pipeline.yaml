source: {type: postgres, hostname: 127.0.0.1, port: $PORT, username: weir, password: unchecked, tables: postgres.public.$NAME, slot.name: $NAME}
sink: {type: jdbc, url: 'jdbc:postgresql://127.0.0.1:$PORT/postgres', username: weir, password: unchecked}
transform: [{source-table: public.$NAME, projection: 'n, $VERSION AS edition'}]
route: [{source-table: public.$NAME, sink-table: public.$NAME_copy}]
pipeline: {name: $NAME}
