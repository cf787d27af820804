//! The path of a Secret in a push: ciphertexts, stores, issuers, tokens and writers.

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

use super::shop::{
    KUSTOMIZATION, WEB_FILE, application, assert_first, assert_passes, assert_says, publish,
    replace, shop,
};
use crate::{common::run::Run, fix::repository::Repository, new::objects};

const MORE: &str = "shop/more.yaml";
const PLATFORM: &str = "platform/all.yaml";
const NAMESPACE_WIDE: &str = "annotations: {sealedsecrets.bitnami.com/namespace-wide: 'true'}";
const CLUSTER_WIDE: &str = "annotations: {sealedsecrets.bitnami.com/cluster-wide: 'true'}";

/// Returns a value in kubeseal's format, for a key of 2,048 bits.
fn ciphertext(seed: u8) -> String {
    STANDARD.encode([vec![1, 0], vec![seed; 256 + 16 + 14]].concat())
}

fn object(version: &str, kind: &str, metadata: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: {version}\nkind: {kind}\nmetadata: {{name: {metadata}}}\nspec: {{{spec}}}\n"
    )
}

fn sealed(metadata: &str, data: &str, template: &str) -> String {
    let spec = format!("encryptedData: {{{data}}}, template: {{metadata: {{{template}}}}}");
    object("bitnami.com/v1alpha1", "SealedSecret", metadata, &spec)
}

/// Returns a SealedSecret without a template, whose ciphertext is always the same.
fn raw(metadata: &str) -> String {
    sealed(metadata, &format!("word: {}", ciphertext(1)), "")
}

fn external(name: &str, store: &str) -> String {
    let spec = format!("secretStoreRef: {{{store}}}, data: [{{secretKey: word}}]");
    object("external-secrets.io/v1", "ExternalSecret", name, &spec)
}

fn certificate(name: &str, secret: &str, issuer: &str) -> String {
    let spec = format!("secretName: {secret}, issuerRef: {{{issuer}}}");
    object("cert-manager.io/v1", "Certificate", name, &spec)
}

fn ingress(annotations: &str) -> String {
    let metadata = format!("front, annotations: {{{annotations}}}");
    object(
        "networking.k8s.io/v1",
        "Ingress",
        &metadata,
        "tls: [{hosts: [a.test], secretName: tls}]",
    )
}

fn store() -> String {
    let spec =
        "provider: {vault: {auth: {tokenSecretRef: {name: login, namespace: vault, key: word}}}}";
    object("external-secrets.io/v1", "ClusterSecretStore", "box", spec)
}

fn issuer() -> String {
    let spec = "acme: {privateKeySecretRef: {name: account}, solvers: [{dns01: {cloudflare: {apiTokenSecretRef: {name: dns, key: word}}}}]}";
    object("cert-manager.io/v1", "ClusterIssuer", "acme", spec)
}

fn token(name: &str, namespace: &str, seed: u8) -> String {
    sealed(
        &format!("{name}, namespace: {namespace}"),
        &format!("word: {}", ciphertext(seed)),
        "",
    )
}

const BOX: &str = "kind: ClusterSecretStore, name: box";
const ACME: &str = "kind: ClusterIssuer, name: acme";

/// Returns the shop beside an Application that has a store, an issuer and their tokens.
fn with_platform(more: &str) -> Option<Repository> {
    let repository = shop(more)?;
    let tokens = token("login", "vault", 7)
        + &token("dns", "cert-manager", 8)
        + &token("dns", "external-dns", 9);
    repository.write("apps/platform.yaml", &application("platform", "platform"));
    repository.write(PLATFORM, &(store() + &issuer() + &tokens));
    publish(&repository);
    Some(repository)
}

#[test]
fn a_ciphertext_stays_within_its_scope() {
    let Some(repository) = shop(&raw("db")) else {
        return;
    };
    let destination = "{namespace: shop}";
    for (file, old, new, binding) in [
        (MORE, "name: db", "name: base", "shop/base"),
        (
            MORE,
            "name: db",
            &format!("name: db, {CLUSTER_WIDE}"),
            "cluster-wide use",
        ),
        (
            KUSTOMIZATION,
            "resources",
            "namespace: store\nresources",
            "store/db",
        ),
        (
            KUSTOMIZATION,
            "resources",
            "namePrefix: a-\nresources",
            "shop/a-db",
        ),
        (
            "apps/shop.yaml",
            destination,
            "{namespace: default}",
            "default/db",
        ),
    ] {
        replace(&repository, file, old, new);
        let reason =
            format!("sealed for shop/db, so the controller cannot decrypt it for {binding}.");
        assert_says(&repository, 2, &[&reason]);
    }
    replace(&repository, MORE, "word:", "phrase:");
    assert_passes(&repository);
    // The controller does not read the scope from the template.
    replace(
        &repository,
        MORE,
        "{metadata: {}}",
        &format!("{{metadata: {{{CLUSTER_WIDE}}}}}"),
    );
    assert_passes(&repository);
    repository.write(
        MORE,
        &sealed("base", &format!("word: {}", ciphertext(2)), ""),
    );
    assert_passes(&repository);
}

#[test]
fn a_wider_scope_allows_more() {
    let Some(repository) = shop(&raw(&format!("db, {NAMESPACE_WIDE}"))) else {
        return;
    };
    replace(&repository, MORE, "name: db", "name: base");
    assert_passes(&repository);
    replace(
        &repository,
        MORE,
        "name: base",
        "name: base, namespace: default",
    );
    assert_first(
        &repository,
        "critical shop/more.yaml:5",
        "namespace-wide use in shop",
    );
    let data = format!("word: {}", ciphertext(2));
    repository.write(MORE, &sealed(&format!("db, {CLUSTER_WIDE}"), &data, ""));
    assert_passes(&repository);
    replace(
        &repository,
        MORE,
        "name: db",
        "name: base, namespace: default",
    );
    assert_passes(&repository);
}

#[test]
fn a_ciphertext_may_return_to_where_it_was_sealed() {
    let Some(repository) = shop(&raw("db")) else {
        return;
    };
    repository.write(MORE, &raw("base"));
    publish(&repository);
    repository.write(MORE, &raw("db"));
    assert_passes(&repository);
    repository.write(MORE, &raw("base"));
    assert_first(&repository, "critical", "sealed for shop/db");

    let data = format!("word: {}", ciphertext(2));
    let misplaced = sealed("late", &data, "name: late, namespace: default");
    repository.write(MORE, &misplaced);
    assert_first(
        &repository,
        "warning",
        "its template says that it was sealed for default/late",
    );
    repository.write(MORE, &misplaced);
    publish(&repository);
    replace(
        &repository,
        MORE,
        "{name: late}",
        "{name: late, namespace: default}",
    );
    assert_passes(&repository);
}

#[test]
fn a_copied_ciphertext_is_found_in_any_application() {
    let Some(repository) = with_platform("") else {
        return;
    };
    repository.write(MORE, &token("login", "shop", 7));
    assert_first(
        &repository,
        "critical shop/more.yaml",
        "sealed for vault/login",
    );
    repository.write(MORE, &(raw("a") + &raw("b")));
    assert_first(
        &repository,
        "critical",
        "SealedSecret b: it has the same ciphertext as SealedSecret shop/a",
    );
    repository.write(MORE, &token("login", "vault", 7));
    replace(&repository, PLATFORM, &token("login", "vault", 7), "");
    repository.commit_all("Move");
    let run = super::shop::check(&repository, &[]);
    assert!(!run.stdout.contains("decrypt") && run.code != 2, "{run:?}");
}

#[test]
fn a_value_that_is_no_ciphertext_is_named_but_not_printed() {
    let Some(repository) = shop(&raw("db")) else {
        return;
    };
    let whole = ciphertext(1);
    for (value, reason) in [
        ("tulip-73915528", "is no ciphertext"),
        (
            &STANDARD.encode("tulip-73915528".repeat(4000)),
            "is no ciphertext",
        ),
        ("'<sealed value>'", "is no ciphertext"),
        ("''", "is empty"),
        (&ciphertext(2)[..200], "cut short"),
        (&whole[..whole.len() - 1], "cut short"),
        (&whole[..whole.len() - 4], "cut short"),
    ] {
        replace(&repository, MORE, &whole, value);
        let printed = assert_says(
            &repository,
            2,
            &[
                "shop/more.yaml:5: SealedSecret db: the value of its key word",
                reason,
            ],
        );
        assert!(!printed.contains(value), "{printed}");
    }
    let wrapped = format!("\"{}\\n{}\\n\"", &whole[..76], &whole[76..]);
    replace(&repository, MORE, &whole, &wrapped);
    assert_passes(&repository);
    repository.write(MORE, &sealed("db", "old: plain", ""));
    publish(&repository);
    replace(
        &repository,
        MORE,
        "old: plain",
        &format!("old: plain, new: {}", ciphertext(3)),
    );
    assert_passes(&repository);
}

#[test]
fn a_reference_that_git_cannot_resolve_is_a_warning() {
    let Some(repository) = with_platform("") else {
        return;
    };
    for (more, part) in [
        (
            external("db", "name: box"),
            "SecretStore box, which was not found in Git. ClusterSecretStore box exists: set kind",
        ),
        (
            certificate("web", "tls", "kind: ClusterIssuer, name: acne"),
            "needs ClusterIssuer acne",
        ),
        (
            ingress("cert-manager.io/issuer: acme"),
            "annotation cert-manager.io/cluster-issuer",
        ),
        (
            ingress("cert-manager.io/cluster-issuer: acne"),
            "Ingress front needs ClusterIssuer acne",
        ),
        (
            store().replace("box", "safe").replace("login", "logon"),
            "needs Secret vault/logon",
        ),
    ] {
        repository.write(MORE, &more);
        assert_first(&repository, "warning shop/more.yaml", part);
    }
    let foreign = certificate(
        "cloud",
        "cloud",
        "group: pca.example, kind: Issuer, name: pca",
    );
    let good = external("db", BOX) + &ingress("cert-manager.io/cluster-issuer: acme") + &foreign;
    repository.write(MORE, &good);
    assert_passes(&repository);
    repository.write(MORE, &external("a", "name: by-hand"));
    publish(&repository);
    repository.write(
        MORE,
        &(external("a", "name: by-hand") + &external("b", "name: by-hand")),
    );
    assert_passes(&repository);
}

#[test]
fn a_removal_is_judged_by_the_users_in_other_applications() {
    let users =
        external("a", BOX) + &external("b", BOX) + &ingress("cert-manager.io/cluster-issuer: acme");
    let Some(repository) = with_platform(&users) else {
        return;
    };
    let dns = token("dns", "cert-manager", 8);
    for (old, new, part) in [
        (
            store(),
            String::new(),
            "ExternalSecret shop/a, ExternalSecret shop/b need ClusterSecretStore box, which this change removes",
        ),
        (
            issuer(),
            String::new(),
            "Ingress shop/front needs ClusterIssuer acme",
        ),
        (
            token("login", "vault", 7),
            String::new(),
            "ClusterSecretStore box needs Secret login",
        ),
        (
            dns.clone(),
            String::new(),
            "ClusterIssuer acme needs Secret dns",
        ),
        (
            dns.clone(),
            dns.replace("word", "phrase"),
            "needs the key word of Secret dns, which has only phrase",
        ),
        (
            issuer(),
            issuer().replace("word", "phrase"),
            "needs the key phrase",
        ),
    ] {
        replace(&repository, PLATFORM, &old, &new);
        assert_first(&repository, "critical platform/all.yaml", part);
    }
    replace(&repository, PLATFORM, &token("dns", "external-dns", 9), "");
    assert_passes(&repository);
    replace(&repository, PLATFORM, &store(), "");
    repository.write(MORE, "");
    assert_passes(&repository);
}

#[test]
fn a_secret_in_use_keeps_exactly_one_writer() {
    let web = certificate("web", "tls", ACME);
    let Some(repository) = with_platform(&web) else {
        return;
    };
    replace(
        &repository,
        WEB_FILE,
        "emptyDir: {}",
        "secret: {secretName: tls}",
    );
    publish(&repository);
    repository.write(MORE, "");
    assert_first(
        &repository,
        "warning shop/more.yaml",
        "Deployment web uses Secret tls, which Certificate web no longer writes",
    );
    for second in [raw("tls"), external("tls", BOX)] {
        repository.write(MORE, &(web.clone() + &second));
        assert_first(&repository, "warning shop/more.yaml", "Secret tls");
    }
    repository.write(MORE, &ingress("cert-manager.io/cluster-issuer: acme"));
    assert_passes(&repository);
    repository.write(MORE, &external("tls", BOX));
    assert_passes(&repository);
    replace(
        &repository,
        MORE,
        "spec: {",
        "spec: {target: {name: other}, ",
    );
    assert_first(
        &repository,
        "critical",
        "Secret tls, which this change removes",
    );
}

/// Dumps the two Applications with their objects, as `edit` changes them.
fn dump(repository: &Repository, edit: impl Fn(&mut Value)) {
    let mut all = Vec::new();
    for (name, file) in [("shop", MORE), ("platform", PLATFORM)] {
        let mut live = objects(&repository.read(file));
        for object in &mut live {
            let is_namespaced = !object["kind"].as_str().unwrap().starts_with("Cluster");
            if is_namespaced && object["metadata"]["namespace"].is_null() {
                object["metadata"]["namespace"] = "shop".into();
            }
            edit(object);
        }
        let mut app = repository.application(name, name, &Vec::from_iter(&live));
        app["spec"]["destination"]["namespace"] = "shop".into();
        app["spec"]["syncPolicy"] = json!({"automated": {"prune": true}});
        all.push(app);
        all.extend(live);
    }
    repository.dump(&Vec::from_iter(&all));
}

/// Commits everything, checks it against the dump, and takes the commit back.
fn check_with_dump(repository: &Repository) -> String {
    repository.commit_all("Change");
    let mut command = repository.redbutton();
    command
        .current_dir(repository.checkout())
        .args(["check", "--dump"])
        .arg(repository.path("dump"));
    let run = Run::of(&mut command);
    repository.git(&["reset", "--hard", "origin/main"]);
    run.stdout
}

#[test]
fn a_cluster_decides_what_git_leaves_open() {
    let Some(repository) = with_platform(&(external("a", BOX) + &raw("db"))) else {
        return;
    };
    let assert_line = |start: &str, part: &str| {
        let printed = check_with_dump(&repository);
        assert!(
            printed
                .lines()
                .any(|line| line.starts_with(start) && line.contains(part)),
            "{printed}"
        );
    };
    dump(&repository, |_| {});
    replace(&repository, MORE, "name: box", "name: bix");
    assert_line(
        "✖",
        "ClusterSecretStore bix, which is neither in Git nor in the cluster",
    );
    replace(&repository, PLATFORM, &store(), "");
    assert_line("✖", "ExternalSecret shop/a needs ClusterSecretStore box");
    replace(&repository, MORE, &ciphertext(1), &ciphertext(7));
    assert_line("✖", "sealed for vault/login");
    replace(&repository, MORE, "name: db", "name: base");
    assert_line("✖", "sealed for shop/db");
    dump(&repository, |object| {
        object["status"] = json!({"conditions": [{"type": "Synced", "status": "False"}]});
    });
    replace(&repository, MORE, "name: db", "name: base");
    assert_line("▲", "seems to be sealed for shop/db");
}
