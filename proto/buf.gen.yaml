# Run make proto, which builds the plugins and chooses the output directory.
version: v2
managed:
  enabled: true
  override:
    - {file_option: go_package, value: waybill/app/grpcapi/waybillv1}
plugins:
  - {local: protoc-gen-go, out: ., opt: module=waybill/app/grpcapi/waybillv1}
  - {local: protoc-gen-go-grpc, out: ., opt: module=waybill/app/grpcapi/waybillv1}
