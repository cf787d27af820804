//! Completes the "In Git" lines of a plan with the repository, the file, the line and the value there.

use futures::future::join_all;

use crate::{
    context::Ctx,
    fix::Fixer,
    gate::{GitLookup, GitWay, InGit},
    inventory::Inventory,
    sources::kube::KubeReader,
};

/// Maximum number of objects that are looked up for one line.
const MAX_OBJECTS: usize = 3;

/// Looks up each line. Where the file is not found, its text names the Application's source and gives
/// the reason.
pub(crate) async fn look_up(
    ctx: &Ctx,
    reader: Option<KubeReader>,
    inventory: &Inventory,
    ways: &[GitWay],
) -> Vec<GitLookup> {
    let fixer = Fixer::new(ctx, reader, None);
    join_all(ways.iter().map(|way| look_up_one(&fixer, inventory, way))).await
}

async fn look_up_one(fixer: &Fixer, inventory: &Inventory, way: &GitWay) -> GitLookup {
    if way.fields.iter().any(|field| field.object.is_guest()) {
        let guests = way
            .fields
            .iter()
            .map(|field| field.object.clone())
            .collect();
        let places = fixer.describe_guests(inventory, guests).await;
        let text = places.map(|places| way.instructions.replace("{}", &places));
        return GitLookup {
            text: text.unwrap_or_default(),
            ..GitLookup::default()
        };
    }
    let mut places = Vec::new();
    let mut files = Vec::new();
    let mut failure = None;
    for field in way.fields.iter().take(MAX_OBJECTS) {
        let found = fixer.locate(inventory, &field.object, &field.path).await;
        let place = match found {
            Ok(at) => {
                files.push(format!("{}:{}", at.file, at.line));
                format!("{}:{} of {}", at.file, at.line, at.repository)
            }
            Err(err) => {
                failure.get_or_insert(err.to_string());
                field.sources.clone()
            }
        };
        if !places.contains(&place) {
            places.push(place);
        }
    }
    let more = match way.fields.len().saturating_sub(MAX_OBJECTS) {
        0 => String::new(),
        more => format!(" and the files of {more} more"),
    };
    let text = way.instructions.replace("{}", &(places.join(", ") + &more));
    files.dedup();
    GitLookup {
        files: failure.is_none().then(|| files.join(", ") + &more),
        text: match failure {
            None => text,
            Some(err) => format!("{text} (file not known: {err})"),
        },
        value: match way.fields.as_slice() {
            [field] if field.wants_value => {
                fixer
                    .value_in_git(inventory, &field.object, &field.path)
                    .await
            }
            _ => InGit::NotRead,
        },
    }
}
