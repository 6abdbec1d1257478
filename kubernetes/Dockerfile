# The operator's image. Build it from the root of the repository: docker build -f kubernetes/Dockerfile -t weir-operator .
FROM golang:1.27 AS build
WORKDIR /src
COPY . .
RUN cd kubernetes && CGO_ENABLED=0 go build -trimpath -ldflags=-s -o /out/weir-operator ./cmd/weir-operator
RUN cd deploy/packaging && go run . -notices kubernetes/cmd/weir-operator -out /out/doc && cp ../../LICENSE /out/doc

FROM scratch
COPY --from=build /out/weir-operator /weir-operator
COPY --from=build /out/doc /usr/share/doc/weir-operator
USER 65532:65532
ENTRYPOINT ["/weir-operator"]
