using Predastore.Shards;

namespace Predastore.Http.Admin.Rewind;

/// <summary>Writes a request as the command line that sends it, for messages that suggest a next step.</summary>
public static class RewindCommandText
{
    public static string ToCommand(this RewindRestoreRequest request) => string.Concat(
    [
        request.Incident is null ? "s3d admin rewind restore" : "s3d admin rewind undo",
        Flag("--bucket", request.Bucket),
        Flag("--bucket-id", request.BucketId),
        Flag("--incident", request.Incident is { Kind: { } kind } incident ? $"{kind}-{incident.FirstChange}" : null),
        Flag("--at", request.At),
        Flag("--before-change", $"{request.BeforeChange}"),
        request.Deleted ? " --deleted" : "",
        request.Exact ? " --exact" : "",
        Flag("--prefix", request.Prefix),
        .. (request.Keys ?? []).Select(key => Flag("--key", key)),
        Flag("--to", request.To),
        request.AllowUnverified ? " --allow-unverified" : "",
        request.KeepSettings ? " --keep-settings" : "",
    ]);

    private static string Flag(string name, string? value)
        => string.IsNullOrEmpty(value) ? "" : $" {name}{(value[0] is '-' or '@' ? '=' : ' ')}{ShellText.Word(value)}";
}
