# Only agents, for a cluster elsewhere.
server: {enabled: false}
agent: {enabled: true, endpoint: "https://10.0.0.1:7420,https://10.0.0.2:7420", caSecretName: baton-ca}
