"""Runs a SQL script on a Flink cluster in one JVM. Arguments: the script, then settings as key=value."""

import sys

from pyflink.common import Configuration
from pyflink.table import EnvironmentSettings, TableEnvironment

config = Configuration()
for setting in sys.argv[2:]:
    config.set_string(*setting.split("=", 1))
env = TableEnvironment.create(EnvironmentSettings.new_instance().in_streaming_mode().with_configuration(config).build())
with open(sys.argv[1]) as script:
    results = [env.execute_sql(statement) for statement in script.read().split(";") if statement.strip()]
results[-1].wait()
