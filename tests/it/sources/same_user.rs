//! The settings of a context hold for the contexts that `oc` makes for its server and user.

use redbutton::internal::context::{Ctx, Globals};

const KUBECONFIG: &str = "
current-context: admin
clusters:
- {name: prod, cluster: {server: 'https://API.prod.example/'}}
- {name: 'api-prod-example:443', cluster: {server: 'https://api.prod.example:443'}}
- {name: test, cluster: {server: 'https://api.test.example'}}
users:
- {name: admin, user: {token: first}}
- {name: robot, user: {token: second}}
- {name: 'system:admin/api-prod-example:443', user: {token: first}}
- {name: 'ann/api-prod-example:443', user: {token: third}}
- {name: 'bob/api-prod-example:443', user: {}}
contexts:
- {name: admin, context: {cluster: prod, user: admin}}
- {name: robot, context: {cluster: prod, user: robot}}
- {name: test, context: {cluster: test, user: admin}}
- {name: copied, context: {cluster: 'api-prod-example:443', user: 'system:admin/api-prod-example:443'}}
- {name: ann, context: {cluster: 'api-prod-example:443', user: 'ann/api-prod-example:443'}}
- {name: ann-shop, context: {cluster: prod, user: 'ann/api-prod-example:443', namespace: shop}}
- {name: bob, context: {cluster: 'api-prod-example:443', user: 'bob/api-prod-example:443'}}
";

/// Returns the contexts that are read-only, and those that have the profile, if `entry` has both.
fn covered_by(entry: &str) -> [String; 2] {
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str, text: &str| {
        std::fs::write(folder.path().join(name), text).unwrap();
        Some(folder.path().join(name))
    };
    let config = format!("[[context]]\nname = '{entry}'\nread-only = true\nprofile = 'seed-lab'");
    let globals = Globals {
        config: file("config.toml", &config),
        kubeconfig: file("kubeconfig", KUBECONFIG),
        ..Globals::default()
    };
    let ctx = Ctx::load(&globals, None).unwrap();
    let mut read_only = Vec::new();
    let mut with_profile = Vec::new();
    for name in ["admin", "robot", "test", "copied", "ann", "ann-shop", "bob"] {
        if ctx.read_only(name).is_some() {
            read_only.push(name);
        }
        if ctx.on(name).unwrap().profile.name == "seed-lab" {
            with_profile.push(name);
        }
    }
    [read_only.join(" "), with_profile.join(" ")]
}

#[test]
fn read_only_holds_for_the_same_user_and_in_doubt() {
    // `admin` and `robot` are only labels, so either may be any user that `oc` has named.
    assert_eq!(
        covered_by("admin"),
        ["admin copied ann ann-shop bob", "admin copied"]
    );
    let of_ann = ["admin robot ann ann-shop", "ann ann-shop"];
    assert_eq!(covered_by("ann"), of_ann);
    assert_eq!(covered_by("deleted/api-prod-example:443/ann"), of_ann);
    assert_eq!(covered_by("test"), ["test", "test"]);
    assert_eq!(covered_by("deleted"), ["", ""]);
}
