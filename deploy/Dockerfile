# An image with the static binary, its licences and the public certificate authorities, and nothing else. The binary has the time zones.
FROM python:3.14-slim AS wheel
COPY python/weir/_cloudpickle/requirements.txt .
RUN pip download --no-deps --only-binary :all: --require-hashes --requirement requirements.txt --dest /wheel

FROM golang:1.27 AS build
WORKDIR /src
COPY . .
# The binary embeds cloudpickle, so that Python functions work without a network in an image that adds Python.
COPY --from=wheel /wheel python/weir/_cloudpickle/
RUN CGO_ENABLED=0 go build -tags grpcnotrace -trimpath -ldflags=-s -o /out/node ./cmd/node && mkdir /out/data /out/tmp && chmod 1777 /out/tmp
RUN cd deploy/packaging && go run . -notices cmd/node -out /out/doc && cp ../../LICENSE /out/doc

FROM scratch
COPY --from=build /out/node /node
COPY --from=build /out/doc /usr/share/doc/weir
COPY --from=build --chown=65532:65532 /out/data /data
COPY --from=build /out/tmp /tmp
# The public authorities, for S3, Kafka and databases over TLS.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
USER 65532:65532
ENV WEIR_NODE_DATA_DIR=/data
EXPOSE 8081 7946 7946/udp 6121 6123 6124
ENTRYPOINT ["/node"]
CMD ["start"]
