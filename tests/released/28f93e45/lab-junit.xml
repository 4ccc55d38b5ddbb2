<?xml version="1.0" encoding="utf-8"?>
<testsuites name="playground" tests="2" failures="0" errors="0" time="0.000">
<testsuite name="echo-lab.correct" tests="1" failures="0" errors="0" time="0.000" skipped="0">
<testcase classname="echo-lab.correct" name="echo" time="0.000"/>
</testsuite>
<testsuite name="echo-lab.cheap" tests="1" failures="0" errors="0" time="0.000" skipped="0">
<testcase classname="echo-lab.cheap" name="at-once" time="0.000"/>
</testsuite>
</testsuites>
