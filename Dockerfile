# Builds one image with all of Waybill's programs: waybill, api, worker, reconcile and carriersim.
# The image has no entry point, so a command must begin with the program's name:
#   docker run --rm waybill api --help

# To use other base images, pass --build-arg GO_IMAGE=NAME or --build-arg BASE_IMAGE=NAME.
ARG GO_IMAGE=golang:1.27.5
ARG BASE_IMAGE=scratch
# The programs report the release's number, unless VERSION gives another.
ARG VERSION=

FROM ${GO_IMAGE} AS build
ENV CGO_ENABLED=0 GOTOOLCHAIN=local
WORKDIR /src
# Download the modules before copying the code, so that Docker can reuse this layer when only the code changes.
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION
RUN go build -trimpath -buildvcs=false -o /out/usr/local/bin/ -ldflags "-s -w \
        -X waybill/internal/command.buildVersion=${VERSION} \
        -X waybill/internal/command.sourceChecksum=$(bash scripts/source-checksum)" \
        ./cmd/waybill ./cmd/api ./cmd/worker ./cmd/reconcile ./cmd/carriersim
# The scratch image has no CA certificates. Waybill needs them for TLS connections to carriers and databases.
RUN mkdir -p /out/etc/ssl/certs && cp /etc/ssl/certs/ca-certificates.crt /out/etc/ssl/certs/
# Include the licences of the address data that the programs embed.
RUN mkdir -p /out/usr/share/doc/waybill && cp carrier/internal/geo/data/NOTICE /out/usr/share/doc/waybill/
# Create the folders that the programs write to. Docker gives a new volume the owner of the folder that it is mounted
# on, so without these folders the volumes would belong to root. The simulator keeps its ledger in /data.
RUN mkdir -p /owned/data /owned/tmp /owned/var/lib/waybill/reports

FROM ${BASE_IMAGE}
COPY --from=build /out/ /
COPY --from=build --chown=65532:65532 /owned/ /
ENV PATH=/usr/local/bin
# Run as an unprivileged user. The id is numeric because the image has no /etc/passwd.
USER 65532:65532
CMD ["waybill", "--help"]
