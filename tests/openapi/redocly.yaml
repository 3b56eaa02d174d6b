# How openapi/baton.yaml is linted; `npx @redocly/cli@2 lint --config tests/openapi/redocly.yaml openapi/baton.yaml` does the
# same. All that redocly recommends, warnings as errors, none switched off, and what this contract promises beside it.
extends:
  - recommended-strict
rules:
  # stricter than what is recommended
  component-name-unique: error
  no-invalid-media-type-examples:
    severity: error
    allowAdditionalProperties: false
  no-invalid-parameter-examples:
    severity: error
    allowAdditionalProperties: false
  no-invalid-schema-examples:
    severity: error
    allowAdditionalProperties: false
  no-required-schema-properties-undefined: error
  # the file is the page that users read
  operation-description: error
  parameter-description: error
  tag-description: error
  # every answer says which node gave it
  response-contains-header:
    severity: error
    names:
      2xx: [Baton-Node, Baton-Leader]
      4xx: [Baton-Node, Baton-Leader]
      5xx: [Baton-Node, Baton-Leader]
      "503": [Baton-Node, Baton-Leader, Retry-After]
