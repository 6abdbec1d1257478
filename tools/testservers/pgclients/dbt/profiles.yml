weir:
  target: test
  outputs:
    test:
      type: postgres
      host: 127.0.0.1
      port: "{{ env_var('WEIR_PORT') | int }}"
      user: weir
      password: unused
      dbname: "{{ env_var('WEIR_DATABASE') }}"
      schema: default_database
