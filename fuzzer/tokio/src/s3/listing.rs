//! One page of a bucket's keys.

use super::objects::Object;
use s3s::dto::{self, CommonPrefix, EncodingType};
use std::collections::BTreeMap;
use std::ops::Bound;

/// S3 never lists more.
const KEYS_MAX: i32 = 1_000;

pub(super) struct Query<'a> {
    pub(super) prefix: Option<&'a str>,
    pub(super) delimiter: Option<&'a str>,
    /// The key or the common prefix after which the page begins.
    pub(super) after: Option<&'a str>,
    pub(super) most: Option<i32>,
    pub(super) encoding: Option<&'a EncodingType>,
}

#[derive(Default)]
pub(super) struct Page {
    pub(super) objects: Vec<dto::Object>,
    pub(super) prefixes: Vec<CommonPrefix>,
    pub(super) count: i32,
    /// The last key or common prefix, if more follow.
    pub(super) next: Option<String>,
}

impl Query<'_> {
    pub(super) fn limit(&self) -> i32 {
        self.most.map_or(KEYS_MAX, |most| most.clamp(0, KEYS_MAX))
    }

    /// A name as the reply has it.
    pub(super) fn encoded(&self, name: &str) -> String {
        if self.encoding.is_some() { urlencoding::encode(name).replace("%2F", "/") } else { name.to_owned() }
    }

    /// `is_cut` says whether to list only half. A page never becomes empty that way.
    pub(super) fn page(&self, bucket: &BTreeMap<String, Object>, is_cut: impl FnOnce() -> bool) -> Page {
        let whole = self.page_of(self.limit(), bucket);
        if whole.count > 1 && is_cut() { self.page_of(whole.count / 2, bucket) } else { whole }
    }

    fn page_of(&self, limit: i32, bucket: &BTreeMap<String, Object>) -> Page {
        let prefix = self.prefix.unwrap_or_default();
        let first = prefix.max(self.after.unwrap_or_default());
        let from_first = bucket.range::<str, _>((Bound::Included(first), Bound::Unbounded));
        let mut page = Page::default();
        let mut last = self.after;
        for (key, object) in from_first.take_while(|(key, _)| key.starts_with(prefix)) {
            let delimiter = self.delimiter.filter(|delimiter| !delimiter.is_empty());
            let end = delimiter.and_then(|it| Some(prefix.len() + key[prefix.len()..].find(it)? + it.len()));
            let name = &key[..end.unwrap_or(key.len())];
            if last.is_some_and(|last| name <= last) {
                continue;
            }
            if page.count == limit {
                page.next = last.filter(|_| page.count > 0).map(str::to_owned);
                break;
            }
            last = Some(name);
            page.count += 1;
            if end.is_some() {
                page.prefixes.push(CommonPrefix { prefix: Some(self.encoded(name)) });
            } else {
                page.objects.push(dto::Object {
                    key: Some(self.encoded(name)),
                    e_tag: Some(object.tag.clone()),
                    last_modified: Some(object.modified.clone()),
                    size: Some(object.size()),
                    ..dto::Object::default()
                });
            }
        }
        page
    }
}
