# Nodes know each other by certificates alone, and wait for somebody who looks at their files.
maintenance: true
clusterKey: {secretName: ""}
tls: {secretName: baton-tls}
