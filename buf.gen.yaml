# `npm run generate:proto` writes src/grpc/gen from proto/. The output is committed, so a build needs no generator.
version: v2
clean: true
inputs:
  - directory: proto
plugins:
  - local: protoc-gen-ts_proto
    out: src/grpc/gen
    strategy: all
    opt:
      - env=node
      - esModuleInterop=true
      - importSuffix=.js
      - forceLong=bigint
      - oneof=unions-value
      - enumsAsLiterals=true
      - removeEnumPrefix=true
      - unrecognizedEnum=false
      - outputServices=grpc-js
      - outputClientImpl=false
      - outputJsonMethods=false
      - outputPartialMethods=false
      - comments=false
      - annotateFilesWithVersion=false
