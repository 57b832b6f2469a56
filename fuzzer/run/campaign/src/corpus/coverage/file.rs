//! One file of a coverage corpus: a schedule whose comments name its lenses, the points that it was kept
//! for, and the digests of its steps.

use misrule_files::listing::any_below;
use misrule_files::schedules::LENSES;
use misrule_files::spec::Spec;
use misrule_files::{migrate, resolve, schedules};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_search::{Find, Point, StepDigest};
use misrule_world::text::print_with_spec;
use misrule_world::{
    Comment, CommentPlace, Expectation, Header, Schedule, ScheduleFile, Settings, Setup, Target, Vocabulary,
};
use std::fmt::Write;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::xxh3_64;

const COVERS: &str = "covers";
const VARIED: &str = "varied";
/// The number is that of the hash. A release with another one ignores these comments.
const DIGESTS: &str = "digests/1";
const DIGESTS_PER_LINE: usize = 128;

/// Formats the corpus files of one campaign.
pub(super) struct Writer<'a> {
    pub(super) target: &'a Target,
    pub(super) setup: &'a Setup,
    /// The specification, if a lens is one of its views.
    pub(super) spec: Option<&'a Spec>,
    pub(super) vocabulary: &'a Vocabulary,
    /// The names of the settings that the campaign varies.
    pub(super) varied: &'a [String],
}

impl Writer<'_> {
    pub(super) fn text(&self, find: &Find) -> String {
        for name in &find.kinds {
            self.vocabulary.kind(name);
        }
        let lenses = &self.setup.lenses;
        let mut comments = vec![Comment {
            after: 0,
            place: CommentPlace::OwnLine,
            text: format!("# {LENSES} {}", lenses.join(",")),
        }];
        if !self.varied.is_empty() {
            let text = format!("# {VARIED} {}", self.varied.join(","));
            comments.push(Comment { after: 0, place: CommentPlace::OwnLine, text });
        }
        for points in find.points.chunk_by(|one, other| one.0 == other.0) {
            let word = |(_, Point { facet: (lens, facet), code }): &(u32, Point)| {
                format!("{}/{facet}/{code:x}", lenses[usize::from(*lens)])
            };
            let after = points[0].0 as usize;
            let words = points.iter().map(word).collect::<Vec<_>>();
            let place = if after == 0 { CommentPlace::OwnLine } else { CommentPlace::SameLine };
            comments.push(Comment { after, place, text: format!("# {COVERS} {}", words.join(" ")) });
        }
        let digests = if self.target.capabilities().replays_exactly { &find.digests[..] } else { &[] };
        for line in digests.chunks(DIGESTS_PER_LINE) {
            let mut text = format!("# {DIGESTS} ");
            for byte in line.iter().flat_map(|digest| digest.0) {
                let _ = write!(text, "{byte:02x}");
            }
            comments.push(Comment { after: find.choices.len(), place: CommentPlace::OwnLine, text });
        }
        // A schedule keeps the draws that it was found with, so directories of several campaigns merge
        // without drift.
        let header = schedules::header(self.target, self.setup, find.draws, Expectation::None);
        let schedule = Schedule { choices: find.choices.clone(), tail: None };
        let file = ScheduleFile { header, schedule, comments, lines: Vec::new() };
        print_with_spec(&file, self.spec.map(Spec::lines).as_ref(), self.vocabulary)
    }
}

/// The name of the file with this text.
pub(crate) fn name(text: &str) -> String {
    format!("{:016x}.schedule", xxh3_64(text.as_bytes()))
}

/// The path for the `new` text of a file, if its name is the hash of its `old` one.
pub fn renamed(path: &Path, old: &str, new: &str) -> Option<PathBuf> {
    path.ends_with(name(old)).then(|| path.with_file_name(name(new)))
}

/// Whether a file is as misrule has written it: nobody has made, renamed or edited it by hand. Git may have
/// changed its line ends.
pub(super) fn is_untouched(path: &Path, text: &str) -> bool {
    path.ends_with(name(&text.replace("\r\n", "\n")))
}

/// The lenses that a file names; none if it was not written for a coverage corpus.
pub(super) fn lenses(text: &str) -> impl Iterator<Item = &str> {
    names(text, LENSES)
}

/// The settings that the file's campaign varied.
pub(super) fn varied<'a>(target: &Target, text: &'a str) -> impl Iterator<Item = &'a str> {
    names(text, VARIED).filter_map(|name| migrate::setting(target, name))
}

fn names<'a>(text: &'a str, keyword: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    let line = text.lines().find_map(|line| schedules::noted(line, keyword));
    line.into_iter().flatten().flat_map(|names| names.split(',')).filter(|name| !name.is_empty())
}

/// The coverage points of these lenses that a file records, as pairs of step and point.
pub(super) fn points(file: &ScheduleFile, lenses: &[String]) -> Vec<(u32, Point)> {
    let point = |word: &str| {
        let mut parts = word.rsplitn(3, '/');
        let code = u64::from_str_radix(parts.next()?, 16).ok()?;
        let facet = parts.next()?.parse().ok()?;
        let name = parts.next()?;
        Some(Point { facet: (lenses.iter().position(|lens| lens == name)? as u8, facet), code })
    };
    let mut points = Vec::new();
    for comment in &file.comments {
        let words = schedules::noted(&comment.text, COVERS).into_iter().flatten();
        points.extend(words.filter_map(point).map(|point| (comment.after as u32, point)));
    }
    points
}

/// Whether the file's campaign recorded digests, even if they mean nothing to this build.
pub(super) fn had_digests(file: &ScheduleFile) -> bool {
    let is_void =
        |comment: &Comment| migrate::replaced_line(&comment.text).is_some_and(|it| it.starts_with(DIGESTS));
    !digests(file).is_empty() || file.comments.iter().any(is_void)
}

/// The digests that a file records. It has none unless they are whole, and one for the start and each step:
/// after an edit, they would belong to other steps.
pub(super) fn digests(file: &ScheduleFile) -> Vec<StepDigest> {
    let lines = file.comments.iter().filter_map(|comment| schedules::noted(&comment.text, DIGESTS));
    let digest = |digits: &[u8]| {
        let text = str::from_utf8(digits).ok().filter(|text| text.len() == 6)?;
        let [_, bytes @ ..] = u32::from_str_radix(text, 16).ok()?.to_be_bytes();
        Some(StepDigest(bytes))
    };
    let all: Option<Vec<_>> =
        lines.flatten().flat_map(|word| word.as_bytes().chunks(6)).map(digest).collect();
    all.filter(|all| all.len() == file.schedule.choices.len() + 1).unwrap_or_default()
}

/// The schedules in a directory, at any depth, in the order of names; none if it does not exist. A directory
/// inside that cannot be read is listed like a file, so that reading it names the problem.
pub(crate) fn list(session: &Session<'_>, directory: &Path) -> Result<Vec<PathBuf>, Error> {
    match std::fs::read_dir(session.at(directory)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(Error::unreadable(directory, &error)),
        Ok(_) => any_below(session, &[directory.to_owned()]),
    }
}

/// Resolves a header's settings for this build, ignoring those that no longer exist.
pub(super) fn settings(target: &Target, header: &Header) -> Settings {
    let mut settings = [header.settings.clone(), migrate::implied_settings(target, header)].concat();
    resolve::drop_unknown(target, &mut settings);
    Settings::resolve(&target.settings, &settings).unwrap_or_default()
}
