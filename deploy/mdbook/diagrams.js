// Draws a page's diagrams in the colours of the reader's theme. Mermaid has 2.7 MB, so other pages do not load it.
'use strict';

(() => {
    const sources = new Map([...document.querySelectorAll('.mermaid')].map(node => [node, node.textContent]));
    if (sources.size === 0) return;
    let drawnTheme = '';

    function draw() {
        const theme = document.documentElement.matches('.ayu, .coal, .navy') ? 'dark' : 'default';
        if (theme === drawnTheme) return;
        drawnTheme = theme;
        // This also removes the marks that the search puts on words, which Mermaid could not parse.
        for (const [node, source] of sources) {
            node.textContent = source;
            node.removeAttribute('data-processed');
        }
        mermaid.initialize({ startOnLoad: false, theme });
        mermaid.run();
    }

    const script = document.createElement('script');
    script.src = `${path_to_root}mermaid.min.js`;
    script.onload = () => {
        draw();
        new MutationObserver(draw).observe(document.documentElement, { attributeFilter: ['class'] });
    };
    document.head.append(script);
})();
