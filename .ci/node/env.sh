# Settings that the scripts in this folder share. Source it from bash.

RECIPE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
. "$RECIPE/../cache.sh"
# Programs and images.
NODE_TOOLS=$(cat "$RECIPE"/{install,images} "$RECIPE"/image/{nginx.conf,pg-entry} | cache_entry node)
VELERO_TOOLS=$(cat "$RECIPE"/velero/{install,go.mod,go.sum} | cache_entry velero)
# The running node's state.
NODE_DIR=$(realpath -m "${NODE_DIR:-$RECIPE/../../target/node}")
RUN=$NODE_DIR/run
# The name of the network namespace and the cgroups. Each NODE_DIR has its own.
SANDBOX=redbutton-$(printf %s "$NODE_DIR" | sha256sum | cut -c1-8)
NODE_NAME=node1
NODE_IP=10.244.0.1

export NODE_DIR
export PATH=$NODE_TOOLS/bin:$NODE_TOOLS/debian/usr/bin:$NODE_TOOLS/debian/usr/sbin:$NODE_TOOLS/conda/bin:$PATH:/usr/sbin:/sbin

# Prints the ID of the first process in the node's PID namespace. Fails if the node is down.
node_init() {
    local parent
    parent=$(cat "$RUN/pid" 2>/dev/null) &&
        grep -qsF "$RECIPE/boot" "/proc/$parent/cmdline" &&
        pgrep -P "$parent"
}
