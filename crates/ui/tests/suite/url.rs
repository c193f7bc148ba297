//! Links keep the chosen region.

use ui::Url;

#[test]
fn only_links_to_pages_without_a_region_get_the_chosen_one() {
    let url = Url::parse("/ui/jobs?region=a%22b");
    for (link, kept) in [
        ("/ui/jobs", "/ui/jobs?region=a%22b"),
        ("/ui/jobs?subregion=x#top", "/ui/jobs?subregion=x&region=a%22b#top"),
        ("/ui/jobs?page=2&region=east", "/ui/jobs?page=2&region=east"),
        ("/ui/assets/1/main.js", "/ui/assets/1/main.js"),
        ("https://example.com/ui/jobs", "https://example.com/ui/jobs"),
        ("#main", "#main"),
    ] {
        let markup = |link| maud::html! { a href=(link) { " href=\"/ui/text\"" } };
        assert_eq!(url.keep_region(link), kept);
        assert_eq!(url.keep_region_in(markup(link)), markup(kept).into_string());
        assert_eq!(Url::parse("/ui/jobs").keep_region(link), link);
    }
}
