//! Completes the "Git way" lines of a plan with the repository, the file and the line.

use futures::future::join_all;

use super::{context::Ctx, fix::Fixer};
use crate::{
    config::ConfigError, inventory::Inventory, redbutton::GitWay, sources::kube::KubeReader,
};

/// Maximum number of objects that are looked up for one line.
const MAX_OBJECTS: usize = 3;

/// Returns the text of each line. Where the file is not found, it names the Application's source
/// and gives the reason.
pub(crate) async fn describe(
    ctx: &Ctx,
    reader: Option<KubeReader>,
    inventory: &Inventory,
    ways: &[GitWay],
) -> Vec<String> {
    let fixer = Fixer::new(ctx, reader, None);
    join_all(ways.iter().map(|way| describe_one(&fixer, inventory, way))).await
}

async fn describe_one(
    fixer: &Result<Fixer, ConfigError>,
    inventory: &Inventory,
    way: &GitWay,
) -> String {
    if way.fields.iter().any(|field| field.object.is_guest()) {
        let guests = way
            .fields
            .iter()
            .map(|field| field.object.clone())
            .collect();
        let places = match fixer {
            Ok(fixer) => fixer.describe_guests(inventory, guests).await,
            Err(_) => None,
        };
        return places.map_or_else(String::new, |places| {
            way.instructions.replace("{}", &places)
        });
    }
    let (mut places, mut failure) = (Vec::new(), None);
    for field in way.fields.iter().take(MAX_OBJECTS) {
        let found = match fixer {
            Ok(fixer) => fixer
                .locate(inventory, &field.object, &field.path)
                .await
                .map_err(|err| err.to_string()),
            Err(err) => Err(err.to_string()),
        };
        let place = match found {
            Ok(at) => format!("{}:{} of {}", at.file, at.line, at.repository),
            Err(err) => {
                failure.get_or_insert(err);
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
    match failure {
        None => text,
        Some(err) => format!("{text} (file not known: {err})"),
    }
}
