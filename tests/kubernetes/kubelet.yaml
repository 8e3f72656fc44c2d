# The kubelets of cluster.sh. They share one network namespace, so each has its own port.
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
port: @PORT@
healthzPort: 0
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
makeIPTablesUtilChains: false
clusterDNS: [10.244.0.1]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: /var/lib/kubelet/volume-plugins
evictionHard: {nodefs.available: 1%}
imageGCHighThresholdPercent: 100
