//! The features that a seed draws for its story, each by itself.

use crate::random::Random;

/// Something that a story may have beside jobs, updates, drains and lost nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Feature {
    /// Dependencies, queues, surges, rebalancing, rolling restarts, autoscaling and backups.
    Pacing,
    /// A CSI volume, whose plugin may fail.
    Volumes,
    /// A host volume of the same name on most nodes, or a sticky disk.
    HostVolumes,
    /// Two jobs that bring volumes of the same names.
    OwnVolumes,
    /// Tasks that write files, in jobs as a newcomer writes them: with no `protected` and no `sticky` in a volume block.
    Newcomers,
    /// A protected group.
    Protected,
    /// A backup that is restored.
    Restores,
    /// Parts that stop working without a failure, and cloned or reinstalled machines.
    Accidents,
    /// Allocations that stop serving between any two steps, or that an operator holds.
    Illnesses,
    /// A beginning at the feature level of the previous release.
    Upgrade,
    /// Several regions. Such a story is about their rollouts, and has none of the other features.
    Regions,
}

/// In how many of 100 stories each is drawn.
const CHANCES: [(Feature, u64); 7] = [
    (Feature::Pacing, 35),
    (Feature::Volumes, 20),
    (Feature::HostVolumes, 25),
    (Feature::Protected, 30),
    (Feature::Restores, 25),
    (Feature::Accidents, 25),
    (Feature::Upgrade, 15),
];
const CHANCE_OF_REGIONS: u64 = 4;
const CHANCE_OF_OWN_VOLUMES: u64 = 15;
const CHANCE_OF_ILLNESSES: u64 = 40;
const CHANCE_OF_NEWCOMERS: u64 = 20;

pub(super) fn draw(seed: u64, random: &mut Random, forced: &[Feature]) -> Vec<Feature> {
    if random.percent(CHANCE_OF_REGIONS) && forced.is_empty() || forced.contains(&Feature::Regions) {
        return vec![Feature::Regions];
    }
    let drawn =
        CHANCES.into_iter().filter(|(feature, chance)| random.percent(*chance) || forced.contains(feature));
    let mut features = Vec::from_iter(drawn.map(|(feature, _)| feature));
    // A stream of its own leaves the stories of the other seeds as they are.
    let is_drawn = Random::new(!seed).percent(CHANCE_OF_OWN_VOLUMES) && forced.is_empty();
    if forced.contains(&Feature::OwnVolumes) || is_drawn {
        features.push(Feature::OwnVolumes);
    }
    if forced.contains(&Feature::Illnesses)
        || Random::new(seed.rotate_left(32) ^ 1).percent(CHANCE_OF_ILLNESSES)
    {
        features.push(Feature::Illnesses);
    }
    if forced.contains(&Feature::Newcomers)
        || forced.is_empty() && Random::new(seed.rotate_left(32) ^ 2).percent(CHANCE_OF_NEWCOMERS)
    {
        features.retain(|feature| *feature != Feature::Protected || forced.contains(feature));
        features.push(Feature::Newcomers);
        if !features.contains(&Feature::OwnVolumes) {
            features.push(Feature::HostVolumes);
        }
    }
    features
}
