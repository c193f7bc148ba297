// Draws how a figure's value has changed since the page was opened, for an hour at most.

const SAMPLE_MS = 2000;
const SAMPLES_MAX = 1800;

export function start(figure) {
  const samples = [];
  const sample = () => {
    if (!figure.isConnected) return;
    setTimeout(sample, SAMPLE_MS);
    // A hidden or disconnected page gets no new values.
    if (document.hidden || !document.getElementById("offline").hidden) return;
    samples.push(99 - 0.98 * figure.dataset.percent);
    if (samples.length > SAMPLES_MAX) samples.shift();
    const points = samples.map((y, at) => `L${(100 * at) / Math.max(samples.length - 1, 1)} ${y}`);
    figure.querySelector("path").setAttribute("d", `M-1 110V${samples[0]}${points.join("")}H101V110`);
  };
  sample();
}
