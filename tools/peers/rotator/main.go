// Runs the certificate rotator of Gatekeeper and MetalLB, which is a library, as a program. It fills a Secret with a
// certificate, and injects its CA into a webhook configuration. tools/peers/programs builds it inside the pinned module.
//
// Usage: KUBECONFIG=FILE rotator NAMESPACE NAME PROBE_ADDRESS
package main

import (
	"log"
	"os"

	"github.com/open-policy-agent/cert-controller/pkg/rotator"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

func main() {
	namespace, name, address := os.Args[1], os.Args[2], os.Args[3]
	ctrl.SetLogger(klog.NewKlogr())
	manager, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
		Metrics:                server.Options{BindAddress: "0"},
		HealthProbeBindAddress: address,
	})
	must(err)
	must(rotator.AddRotator(manager, &rotator.CertRotator{
		SecretKey: types.NamespacedName{Namespace: namespace, Name: name},
		CertDir:   os.TempDir(),
		CAName:    name,
		DNSName:   name + "." + namespace + ".svc",
		IsReady:   make(chan struct{}),
		Webhooks:  []rotator.WebhookInfo{{Name: name, Type: rotator.Validating}},
	}))
	must(manager.Start(ctrl.SetupSignalHandler()))
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
