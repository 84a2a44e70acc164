import { POLICY_QUEUE } from './policy-queue.ts';

/** The plugins in the Corefile of tools/src/cluster/local/addons.ts. */
const COREDNS_PLUGINS = ['cache', 'errors', 'health', 'kubernetes', 'ready'];

/** The main package of a CoreDNS with only the plugins that a cluster needs. */
export const COREDNS_MAIN = `package main

import (
${COREDNS_PLUGINS.map((name) => `\t_ "github.com/coredns/coredns/plugin/${name}"`).join('\n')}
\t"github.com/coredns/coredns/coremain"
)

func main() { coremain.Run() }
`;

const CERT_MANAGER_CONTROLLERS = [
  'controller/certificaterequests/approver',
  'controller/certificaterequests/ca',
  'controller/certificaterequests/selfsigned',
  'controller/certificates/issuing',
  'controller/certificates/keymanager',
  'controller/certificates/readiness',
  'controller/certificates/requestmanager',
  'controller/certificates/revisionmanager',
  'controller/certificates/trigger',
  'controller/clusterissuers',
  'controller/issuers',
  'issuer/ca',
  'issuer/selfsigned',
];

/**
 * A main package that runs cert-manager's controllers for CA issuers. The upstream controller program is an unpublished
 * module, and it links the clients of all clouds.
 */
export const CERT_MANAGER_MAIN = `package main

import (
\t"context"
\t"flag"
\t"os"
\t"os/signal"
\t"sync"
\t"syscall"
\t"time"

\t"github.com/cert-manager/cert-manager/pkg/controller"
${CERT_MANAGER_CONTROLLERS.map((name) => `\t_ "github.com/cert-manager/cert-manager/pkg/${name}"`).join('\n')}
\t"k8s.io/klog/v2"
)

func main() {
\tkubeconfig := flag.String("kubeconfig", "", "file of the cluster")
\tnamespace := flag.String("cluster-resource-namespace", "cert-manager", "where the Secrets of ClusterIssuers are")
\tflag.Parse()
\tctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
\tdefer stop()
\tfactory, err := controller.NewContextFactory(ctx, controller.ContextOptions{
\t\tKubeconfig:         *kubeconfig,
\t\tKubernetesAPIQPS:   50,
\t\tKubernetesAPIBurst: 100,
\t\tIssuerOptions:      controller.IssuerOptions{ClusterResourceNamespace: *namespace},
\t\tCertificateOptions: controller.CertificateOptions{
\t\t\tCopiedAnnotationPrefixes:                 []string{"*", "-kubectl.kubernetes.io/"},
\t\t\tCertificateRequestMinimumBackoffDuration: time.Hour,
\t\t\tCertificateRequestMaximumBackoffDuration: 32 * time.Hour,
\t\t},
\t})
\tif err != nil {
\t\tklog.Fatal(err)
\t}
\tshared, err := factory.Build()
\tif err != nil {
\t\tklog.Fatal(err)
\t}
\tvar running sync.WaitGroup
\tfor name, construct := range controller.Known() {
\t\tloop, err := construct(factory)
\t\tif err != nil {
\t\t\tklog.Fatalf("%s: %v", name, err)
\t\t}
\t\trunning.Add(1)
\t\tgo func() {
\t\t\tdefer running.Done()
\t\t\tif err := loop.Run(5, ctx); err != nil {
\t\t\t\tklog.Errorf("%s: %v", name, err)
\t\t\t\tos.Exit(1)
\t\t\t}
\t\t}()
\t}
\tshared.SharedInformerFactory.Start(ctx.Done())
\tshared.KubeSharedInformerFactory.Start(ctx.Done())
\trunning.Wait()
}
`;

/**
 * A main package for an in-memory HashiCorp Vault with only the key/value engine and AppRole. The upstream program
 * links the clients of all clouds and databases. This is built on the test host and is never released.
 */
export const VAULT_MAIN = `package main

import (
\t"crypto/tls"
\t"flag"
\t"net/http"
\t"os"

\t"github.com/hashicorp/go-hclog"
\tkv "github.com/hashicorp/vault-plugin-secrets-kv"
\t"github.com/hashicorp/vault/builtin/credential/approle"
\t"github.com/hashicorp/vault/command/server"
\tvaulthttp "github.com/hashicorp/vault/http"
\t"github.com/hashicorp/vault/internalshared/configutil"
\t"github.com/hashicorp/vault/sdk/helper/consts"
\t"github.com/hashicorp/vault/sdk/logical"
\t"github.com/hashicorp/vault/sdk/physical/inmem"
\t"github.com/hashicorp/vault/vault"
)

type builtins struct{}

func (builtins) find(name string, kind consts.PluginType) (logical.Factory, bool) {
\tswitch {
\tcase kind == consts.PluginTypeSecrets && name == "kv":
\t\treturn kv.Factory, true
\tcase kind == consts.PluginTypeCredential && name == "approle":
\t\treturn approle.Factory, true
\t}
\treturn nil, false
}

func (b builtins) Contains(name string, kind consts.PluginType) bool {
\t_, ok := b.find(name, kind)
\treturn ok
}

func (b builtins) Get(name string, kind consts.PluginType) (func() (interface{}, error), bool) {
\tfactory, ok := b.find(name, kind)
\treturn func() (interface{}, error) { return factory, nil }, ok
}

func (builtins) Keys(kind consts.PluginType) []string {
\tswitch kind {
\tcase consts.PluginTypeSecrets:
\t\treturn []string{"kv"}
\tcase consts.PluginTypeCredential:
\t\treturn []string{"approle"}
\t}
\treturn nil
}

func (b builtins) DeprecationStatus(name string, kind consts.PluginType) (consts.DeprecationStatus, bool) {
\treturn consts.Supported, b.Contains(name, kind)
}

func (builtins) IsBuiltinEntPlugin(string, consts.PluginType) bool { return false }

func main() {
\taddress := flag.String("address", ":8200", "")
\tcertificate := flag.String("tls-cert", "", "")
\tkey := flag.String("tls-key", "", "")
\tflag.Parse()
\tlogger := hclog.New(&hclog.LoggerOptions{Name: "vault", Output: os.Stdout})
\tfail := func(err error) {
\t\tif err != nil {
\t\t\tlogger.Error(err.Error())
\t\t\tos.Exit(1)
\t\t}
\t}
\tstorage, err := inmem.NewInmem(nil, logger)
\tfail(err)
\tlistener := &configutil.Listener{Type: "tcp", Address: *address}
\tcore, err := vault.NewCore(&vault.CoreConfig{
\t\tRawConfig:          &server.Config{SharedConfig: &configutil.SharedConfig{Listeners: []*configutil.Listener{listener}}},
\t\tPhysical:           storage,
\t\tLogger:             logger,
\t\tDisableMlock:       true,
\t\tBuiltinRegistry:    builtins{},
\t\tLogicalBackends:    map[string]logical.Factory{"kv": kv.Factory},
\t\tCredentialBackends: map[string]logical.Factory{"approle": approle.Factory},
\t})
\tfail(err)
\tfront := &http.Server{
\t\tAddr:      *address,
\t\tHandler:   vaulthttp.Handler.Handler(&vault.HandlerProperties{Core: core, ListenerConfig: listener}),
\t\tTLSConfig: &tls.Config{MinVersion: tls.VersionTLS12},
\t}
\tfail(front.ListenAndServeTLS(*certificate, *key))
}
`;

/**
 * A main package for the kube-network-policies controller, which exists to override the nftables table name. The
 * controller recreates its rules on every pod change, and Linux drops queued packets when a hook is removed. A lost DNS
 * query is retried only after 5 s. `divertPolicyTraffic` sends packets to the agent instead, and the table gets a name
 * that Linux refuses, so no hook is ever added or removed.
 */
export const NETWORK_POLICIES_MAIN = `package main

import (
\t"context"
\t"os"
\t"os/signal"
\t"reflect"
\t"strings"
\t"syscall"

\t"k8s.io/apimachinery/pkg/runtime"
\tcore "k8s.io/client-go/informers/core/v1"
\t"k8s.io/client-go/informers/internalinterfaces"
\tnetworking "k8s.io/client-go/informers/networking/v1"
\t"k8s.io/client-go/kubernetes"
\t"k8s.io/client-go/rest"
\t"k8s.io/client-go/tools/cache"
\t"sigs.k8s.io/kube-network-policies/pkg/networkpolicy"
)

// longer than the kernel's NFT_TABLE_MAXNAMELEN
var refusedName = strings.Repeat("unused", 50)

// client-go's own factory imports the informers of all API groups, which takes long to compile.
type factory struct {
\tclient    kubernetes.Interface
\tinformers map[reflect.Type]cache.SharedIndexInformer
}

func (f factory) InformerFor(object runtime.Object, create internalinterfaces.NewInformerFunc) cache.SharedIndexInformer {
\tkind := reflect.TypeOf(object)
\tif f.informers[kind] == nil {
\t\tf.informers[kind] = create(f.client, 0)
\t}
\treturn f.informers[kind]
}

func (f factory) Start(stop <-chan struct{}) {
\tfor _, informer := range f.informers {
\t\tgo informer.Run(stop)
\t}
}

func fail(err error) {
\tif err != nil {
\t\tpanic(err)
\t}
}

func main() {
\tctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
\tdefer stop()
\tconfig, err := rest.InClusterConfig()
\tfail(err)
\tclient, err := kubernetes.NewForConfig(config)
\tfail(err)
\tshared := factory{client, map[reflect.Type]cache.SharedIndexInformer{}}
\tcontroller, err := networkpolicy.NewController(
\t\tclient,
\t\tnetworking.New(shared, "", nil).NetworkPolicies(),
\t\tcore.New(shared, "", nil).Namespaces(),
\t\tcore.New(shared, "", nil).Pods(),
\t\tnil, nil, nil, nil,
\t\tnetworkpolicy.Config{NodeName: os.Getenv("NODE"), QueueID: ${POLICY_QUEUE}, NFTableName: refusedName, NRIdisabled: true},
\t)
\tfail(err)
\tshared.Start(ctx.Done())
\tfail(controller.Run(ctx))
}
`;

/**
 * Replacements for vendored files, which spare the build 280 of its 750 packages: the clients of unused API groups, and
 * an NRI plugin that the local cluster does not need. The code that evaluates policies is unchanged.
 */
export const NETWORK_POLICIES_REPLACEMENTS: Readonly<Record<string, string>> = {
  'k8s.io/client-go/kubernetes/clientset.go': `package kubernetes

import (
\tcore "k8s.io/client-go/kubernetes/typed/core/v1"
\tnetworking "k8s.io/client-go/kubernetes/typed/networking/v1"
\t"k8s.io/client-go/rest"
)

type Interface struct{ config *rest.Config }

func NewForConfig(config *rest.Config) (Interface, error) { return Interface{config}, nil }
func (c Interface) CoreV1() core.CoreV1Interface { return core.NewForConfigOrDie(c.config) }
func (c Interface) NetworkingV1() networking.NetworkingV1Interface { return networking.NewForConfigOrDie(c.config) }
`,
  'k8s.io/client-go/kubernetes/scheme/register.go': `package scheme

import (
\tcore "k8s.io/api/core/v1"
\tnetworking "k8s.io/api/networking/v1"
\t"k8s.io/apimachinery/pkg/runtime"
\t"k8s.io/apimachinery/pkg/runtime/serializer"
)

var Scheme = runtime.NewScheme()
var Codecs, ParameterCodec = serializer.NewCodecFactory(Scheme), runtime.NewParameterCodec(Scheme)
var _, _ = core.AddToScheme(Scheme), networking.AddToScheme(Scheme)
`,
  'sigs.k8s.io/kube-network-policies/pkg/networkpolicy/nri.go': `package networkpolicy

import "context"

type nriPlugin struct{ stub interface{ Run(context.Context) error } }

func NewNriPlugin() (*nriPlugin, error) { return nil, nil }
func (*nriPlugin) GetPodFromIP(string) string { return "" }
`,
};

/**
 * The module of kube-network-policies has no record in Go's checksum database, so its sums are pinned here; the sum of
 * the zip was compared with the git tag v0.8.0, and network-policy-api's comes from its own go.sum.
 */
export const NETWORK_POLICIES_SUMS = `sigs.k8s.io/kube-network-policies v0.8.0 h1:dzecRNzdmg+VmHEQWTIjxnCgf412J+8CKHqbKgCiWkk=
sigs.k8s.io/kube-network-policies v0.8.0/go.mod h1:QNAmb/exAiL032oNq0/QhfYl5H+jEFFDF0qVXpIOkeI=
sigs.k8s.io/network-policy-api v0.1.6-0.20250401132235-45061d10895e h1:b5Vm5aa0I37gToQmFhQ+gQMZVsPsxSiJzxZWtSCs99w=
sigs.k8s.io/network-policy-api v0.1.6-0.20250401132235-45061d10895e/go.mod h1:8J+z3UB9HgeqbmYprl6OKIobEDv27A3KRHPcteJ61rw=
`;

/**
 * A main package with the two Argo CD commands that sync an Application. The upstream one also links the API server, UI
 * and notifications.
 */
export const ARGO_CD_MAIN = `package main

import (
	"os"

	controller "github.com/argoproj/argo-cd/v3/cmd/argocd-application-controller/commands"
	repository "github.com/argoproj/argo-cd/v3/cmd/argocd-repo-server/commands"
	"github.com/spf13/cobra"
)

func main() {
	root := &cobra.Command{Use: "argocd"}
	root.AddCommand(controller.NewCommand(), repository.NewCommand())
	if root.Execute() != nil {
		os.Exit(1)
	}
}
`;
