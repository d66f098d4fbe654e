# Turns a result file of "dotnet test" (.trx) into the rows that results.sh describes.
#   awk -v project=NAME -f trx.awk FILE
BEGIN { RS = "<"; OFS = "\t" }

function plain(text) {
  gsub(/&lt;/, "<", text); gsub(/&gt;/, ">", text); gsub(/&quot;/, "\"", text); gsub(/&#x[0-9A-F]+;/, " ", text)
  gsub(/&amp;/, "\\&", text); gsub(/[\t\r]/, " ", text); gsub(/\n/, "\037", text)
  return text
}

function attribute(key) {
  match($0, " " key "=\"[^\"]*\"")
  return RSTART ? plain(substr($0, RSTART + length(key) + 3, RLENGTH - length(key) - 4)) : ""
}

function flush() {
  if (name != "") print outcome, project, seconds, name, message, place
  name = message = place = ""
}

/^UnitTestResult / {
  flush()
  name = attribute("testName")
  sub(/^Predastore\./, "", name)
  outcome = attribute("outcome")
  outcome = outcome == "Passed" ? "passed" : outcome == "NotExecuted" ? "skipped" : "failed"
  split(attribute("duration"), time, ":")
  seconds = time[1] * 3600 + time[2] * 60 + time[3]
}
/^Message>/ && name != "" { message = plain(substr($0, 9)) }
/^StackTrace>/ && match($0, /[A-Za-z.]*Specs[A-Za-z.]*\.cs:line [0-9]+/) { place = substr($0, RSTART, RLENGTH) }
/^\/Results>/ { flush() }
