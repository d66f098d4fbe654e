using System.Net;
using System.Text;
using Predastore.Host.Config;
using Predastore.Http.Protocol;

namespace Predastore.Host.Client;

/// <summary>Collects why each node failed an admin request, and tells a denial from an outage.</summary>
internal sealed class NodeFailures(StatusTarget target)
{
    private readonly List<string> _reasons = [];
    private string? _denial;

    public void Add(string reason) => _reasons.Add(reason);

    /// <summary>Remembers whether a response is a denial.</summary>
    public void Inspect(HttpStatusCode status, ReadOnlySpan<byte> body)
    {
        if (status != HttpStatusCode.Forbidden)
            return;
        _denial = body.IndexOf("<Code>RequestTimeTooSkewed<"u8) >= 0
            ? "the clocks of this machine and the node differ too much; synchronize them"
            : ReasonOf(body) ?? target.DenialHint
                ?? $"the access key {target.Credentials.AccessKeyId} is not an admin key, or its secret or the "
                + $"region {target.Region} is wrong";
    }

    /// <summary>A denial has the same exit code as an outage, because scripts rely on it.</summary>
    public StartupException ToError() => new(
        $"{(_denial is null ? "no node responded" : $"access denied: {_denial}")} ({string.Join("; ", _reasons)})",
        ExitCode.Unreachable);

    // A caller with a valid signature is told which permission is missing.
    private static string? ReasonOf(ReadOnlySpan<byte> body)
        => Encoding.UTF8.GetString(body).Split(["<Message>", "</Message>"], StringSplitOptions.None) is [_, var text, _]
            && text.StartsWith("arn:", StringComparison.Ordinal)
            ? SafeText.Line(WebUtility.HtmlDecode(text))
            : AdminClient.MessageOf(body.ToArray());
}
