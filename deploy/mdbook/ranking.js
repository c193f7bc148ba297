// Orders the hits of mdBook's search by BM25. mdBook's own order puts a short section with one word of a question above
// a longer one with all of them, and it cannot prefer a guide to the changelog.
'use strict';

(() => {
    // The first pattern that matches a section's address gives its weight.
    const WEIGHTS = [
        [/#(read-on|clean-up|where-to-go-next|all-commands)$|connectgateway|transparent_proxy|^reference\/api\/types/, 0.5],
        [/^internals\/benchmarks|^project\/(index|SECURITY)/, 0.85],
        [/^(internals|project)\//, 0.55],
        [/^reference\/api\/|promises|glossary/, 0.7],
        [/^reference\//, 0.8],
        // These share their words with the usual tasks, but few readers need them.
        [/own-certificates|coming-from-nomad|^start\/compose|^operate\/(machines|leaked-token)|^guides\/(mesh|vault|api)|region/, 0.85],
        [/./, 1],
    ];
    // A word of a section's heading, or of its page's title, counts as so many words of its text.
    const HEADING = 7, PAGE_TITLE = 2;
    // The first section of a page says what the page is for, so it is the best way into it.
    const FIRST_SECTION = 1.12;
    // What a synonym counts, and a longer word that begins with an unknown one.
    const NEAR_MATCH = 0.8;
    // What it adds that two neighbours of the question are neighbours in the section.
    const PAIR = 0.2;
    // What a section gains if it has all words of the question, and if the question has all words of its heading.
    const WHOLE_QUESTION = 1, WHOLE_HEADING = 0.3;
    // BM25's k1 and b.
    const SATURATION = 1.8, LENGTH_PENALTY = 0.7;
    const FILLERS = new Set(`a an and any are as at be being between by can could did do does drover equivalent for from get
        goes has have how i if in into is it its just know like make me much my of on or our possible s should so some
        something t that the there this to together via want was way we what when where which will with you your
        about again also another best easy good here please really still then these those very would`.split(/\s+/));

    // Readers write these as one word or as two.
    const COMPOUND = /\b(roll|back|set|shut|auto|multi|time|read|clean|non|host)s?[ -](name|back|up|out|down|scal\w+|region|zone|only|root)\b/g;

    // Many examples have these, whatever their subject.
    const BOILERPLATE = /\bssh root@|\w+\.log 2|\/dev\/null|unset NOMAD_ADDR NOMAD_TOKEN/g;

    const NEGATION = /\b(cannot|unable|(ca|wo|do|does|did|is|are)n['’]?t)\b/g;

    // The stemmer would take "https" for a plural, and keep the others apart from their verbs.
    const stems = new Map([['https', 'https']]);
    const VERBS = new Map(Object.entries({
        failure: 'fail', recovery: 'recover', adding: 'add', added: 'add', reachable: 'reach',
    }));
    function stem(word) {
        if (!stems.has(word)) stems.set(word, elasticlunr.stemmer(VERBS.get(word.replace(/s$/, '')) ?? word));
        return stems.get(word);
    }

    // A key such as kill_timeout counts as a whole and as its parts.
    function words(text) {
        return (text.toLowerCase().replace(NEGATION, 'not').replace(COMPOUND, '$& $1$2').match(/\w+/g) ?? [])
            .flatMap(word => (word.includes('_') ? [word, ...word.split('_')] : word))
            .filter(word => word && !FILLERS.has(word))
            .map(stem);
    }

    const pageTitle = section => section.breadcrumbs.split(' » ').at(-2) ?? '';
    const pairs = list => list.slice(1).map((word, index) => `${list[index]} ${word}`);

    // For each word and each pair of neighbours: how much of it each section has.
    function countTerms(sections) {
        const counts = new Map();
        const meanLength = sections.reduce((sum, section) => sum + section.body.length, 0) / sections.length;
        for (const section of sections) {
            const add = (text, amount) => {
                const list = words(text);
                for (const term of [...list, ...pairs(list)]) {
                    if (!counts.has(term)) counts.set(term, new Map());
                    counts.get(term).set(section, (counts.get(term).get(section) ?? 0) + amount);
                }
            };
            add(section.title, HEADING);
            add(pageTitle(section), PAGE_TITLE);
            add(section.body.replace(BOILERPLATE, ' '), 1 / (1 - LENGTH_PENALTY + (LENGTH_PENALTY * section.body.length) / meanLength));
        }
        return counts;
    }

    function nearMatches(word, counts) {
        const synonyms = Object.keys(SYNONYMS).filter(key => words(key).includes(word)).flatMap(key => words(SYNONYMS[key]));
        if (synonyms.length > 0 || counts.has(word)) return synonyms;
        return word.length < 3 ? [] : [...counts.keys()].filter(term => term.startsWith(word) && !term.includes(' '));
    }

    // The score of each section for a term, or for the best of its near matches.
    function scores(term, near, counts, sectionCount) {
        const rarity = other => Math.log(1 + sectionCount / (counts.get(other)?.size ?? 1));
        const best = new Map();
        for (const other of [term, ...near]) {
            const worth = other === term ? rarity(term) : NEAR_MATCH * Math.min(rarity(term), rarity(other));
            for (const [section, count] of counts.get(other) ?? []) {
                best.set(section, Math.max(best.get(section) ?? 0, (worth * count) / (count + SATURATION)));
            }
        }
        return best;
    }

    // Splits an unknown word such as "letsencrypt" into two that are neighbours in the manual.
    function split(word, counts) {
        if (counts.has(stem(word)) || nearMatches(stem(word), counts).length > 0) return word;
        const splits = [...word].map((_, index) => `${word.slice(0, index)} ${word.slice(index)}`);
        return splits.find(text => counts.has(pairs(words(text))[0])) ?? word;
    }

    function reword(question, counts) {
        return Object.entries(PHRASES)
            .reduce((text, [theirs, ours]) => text.replace(new RegExp(`\\b(${theirs})s?\\b`, 'g'), ours),
                question.toLowerCase().replace(/[\s-]+/g, ' '))
            // Its parts would otherwise let "set up" outweigh the subject of the question.
            .replace(/\bset(ting)? up\b/g, 'setup')
            .replace(/\w+/g, word => split(word, counts));
    }

    let counts;
    elasticlunr.Index.prototype.search = function (question) {
        const sections = Object.values(this.documentStore.docs);
        counts ??= countTerms(sections);
        const asked = words(reword(question, counts));
        const near = new Map(asked.map(word => [word, nearMatches(word, counts)]));
        const meant = new Set([...near].flat(2));
        const byWord = [...near].map(([word, others]) => scores(word, others, counts, sections.length));
        const byPair = pairs(asked).map(pair => scores(pair, [], counts, sections.length));

        function score(section) {
            const sum = terms => terms.reduce((total, term) => total + (term.get(section) ?? 0), 0);
            const share = (list, holds) => list.filter(holds).length / Math.max(list.length, 2);
            const [, weight] = WEIGHTS.find(([pattern]) => pattern.test(window.search.doc_urls[section.id]));
            return (sum(byWord) + PAIR * sum(byPair)) * weight * (section.title === pageTitle(section) ? FIRST_SECTION : 1)
                * (1 + WHOLE_QUESTION * share(byWord, word => word.has(section)))
                * (1 + WHOLE_HEADING * share(words(section.title), word => meant.has(word)));
        }

        return sections
            .filter(section => section.body && byWord.some(word => word.has(section)))
            .map(section => ({ ref: section.id, doc: section, score: score(section) }))
            .sort((first, second) => second.score - first.score);
    };
})();
