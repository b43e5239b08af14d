#!/bin/sh
# Releases the add-on directory of a Git checkout as a signed artifact, one stage after another:
#   sh release.sh DIR STAGE...        for example: sh release.sh addons canary production
# The cluster of each stage follows oci://$REGISTRY/addons:STAGE. docs/guides/delivery.md explains the steps.
#   REGISTRY  the registry and path
#   KEYS      the folder with cosign.key and each STAGE.kubeconfig; default: your home directory
#   STABLE    how long a stage must stay healthy before the next one starts; default: 10m
#   KEELSON_KUBE_VERSION  the clusters' Kubernetes version, for lint; default: the one that Helm assumes
# If the directory has encrypted files, the plan needs their key, for example in SOPS_AGE_KEY_FILE.
set -eu
: "${2:?usage: sh release.sh DIR STAGE...}"
directory=$1 keys=${KEYS:-$HOME} repository=$REGISTRY/addons
shift

keelson lint "$directory"
commit=$(git -C "$directory" rev-parse HEAD)
# Everyone who can pull the artifact can read its source address, so remove a user and password from it.
source=$(git -C "$directory" remote get-url origin 2>/dev/null) || source=file://$(git -C "$directory" rev-parse --show-toplevel)
source=$(printf '%s\n' "$source" | sed 's|^\([a-z+]*://\)[^/]*@|\1|')
digest=$(flux push artifact "oci://$repository:$commit" --path "$directory" \
  --source "$source" --revision "main@sha1:$commit" --output json | grep -om1 'sha256:[0-9a-f]*')

# Stop if an add-on is removed that the commit's trailer "Removes:" does not name. Exit code 1 only means "there are changes".
removes=$(git -C "$directory" log -1 --format='%(trailers:key=Removes,valueonly)')
keelson plan "oci://$repository@$digest" --kubeconfig "$keys/$1.kubeconfig" --may-remove "$removes" ||
  { code=$?; [ $code -eq 1 ] || exit $code; }
cosign sign --yes --key "$keys/cosign.key" --use-signing-config=false --tlog-upload=false "$repository@$digest"

while [ $# -gt 0 ]; do
  flux tag artifact "oci://$repository:$commit" --tag "$1"
  if [ $# -gt 1 ]; then
    keelson wait --kubeconfig "$keys/$1.kubeconfig" --digest "$digest" --stable "${STABLE:-10m}"
  else
    keelson wait --kubeconfig "$keys/$1.kubeconfig" --digest "$digest"
  fi
  shift
done
