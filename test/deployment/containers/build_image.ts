/** Fills Docker's cache with the image under test. `.ci/run` does this while other tests run. */
import { buildCurrentImage } from "./images.js";

await buildCurrentImage();
