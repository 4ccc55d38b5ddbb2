"""Reports that leave the terminal: JUnit files and annotations for build servers, and pages for people."""
