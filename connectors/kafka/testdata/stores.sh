#!/bin/sh
# Writes the stores of this folder with Java's keytool. The key protects nothing.
set -e
keytool -genkeypair -alias a -keyalg EC -dname CN=elsewhere -startdate 2020/01/01 -validity 36500 -keystore key.p12 -storepass changeit
keytool -importkeystore -srckeystore key.p12 -srcstorepass changeit -srcalias a -destkeystore key.jks -deststoretype JKS -deststorepass changeit -destkeypass another
keytool -exportcert -alias a -keystore key.p12 -storepass changeit | keytool -importcert -noprompt -keystore trust.p12 -storepass changeit
keytool -importkeystore -srckeystore trust.p12 -srcstorepass changeit -destkeystore trust.jks -deststoretype JKS -deststorepass changeit
