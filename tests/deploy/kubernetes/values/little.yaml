# One node, and everybody may do everything.
replicas: 1
founders: 1
insecure: true
tokens: {secretName: ""}
spread: none
zoneKey: ""
podDisruptionBudget: {enabled: false}
networkPolicy: {enabled: false}
syncMembership: false
