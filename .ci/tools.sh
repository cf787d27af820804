# The programs that the tests use. Source it from bash, in the project's root.

# Installs those that are missing under target, and sets the variables that lead the tests to them.
use_tools() {
    if [ -z "${KUBEBUILDER_ASSETS:-}" ] && command -v micromamba >/dev/null; then
        local prefix="$PWD/target/servers"
        local packages=(etcd kubernetes-server=1.34 kubernetes-client=1.34 argocd-cli=3.4 redis-server kustomize kubernetes-helm openshift-cli=4.20)
        if [ "$(cat "$prefix/.packages" 2>/dev/null)" != "${packages[*]}" ]; then
            rm -rf "$prefix"
            micromamba create --quiet --yes --prefix "$prefix" --channel conda-forge "${packages[@]}"
            echo "${packages[*]}" >"$prefix/.packages"
        fi
        export KUBEBUILDER_ASSETS="$prefix/bin"
    fi
    [ -z "${KUBEBUILDER_ASSETS:-}" ] || export PATH="$PATH:$KUBEBUILDER_ASSETS" REDBUTTON_REQUIRE_SERVERS=1
    if [ -n "${KUBEBUILDER_ASSETS:-}" ] && ! type prometheus prometheus-alertmanager promtool >/dev/null 2>&1; then
        [ -d target/debian ] || .ci/debian-servers target/debian
        export PATH="$PWD/target/debian/usr/bin:$PATH"
    fi
    if [ -z "${REDBUTTON_MCP_PYTHON:-}" ]; then
        python_package mcp-client 'mcp==2.4.*'
        export REDBUTTON_MCP_PYTHON="$PWD/target/mcp-client/bin/python"
    fi
    if ! command -v ansible-playbook >/dev/null; then
        python_package ansible 'ansible-core==2.19.*'
        export PATH="$PATH:$PWD/target/ansible/bin"
    fi
}

# Installs a Python package into a virtual environment of its own under target.
python_package() {
    local folder="$PWD/target/$1" package=$2
    if [ "$(cat "$folder/.packages" 2>/dev/null)" != "$package" ]; then
        python3 -m venv --clear "$folder"
        "$folder/bin/pip" install --quiet "$package"
        echo "$package" >"$folder/.packages"
    fi
}
