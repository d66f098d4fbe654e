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
    private bool _isUnverified;

    public void Add(string reason) => _reasons.Add(reason);

    /// <summary>Notes a node that runs but is not ready, and has not responded to the signed request in time.</summary>
    public void NoteUnready() => _isUnverified = true;

    /// <summary>Remembers whether a response is a denial, or says that the node could not look up the access key.</summary>
    public void Inspect(HttpStatusCode status, ReadOnlySpan<byte> body)
    {
        // Once the caller is known, an action fails in JSON, and the status does not fail at all.
        _isUnverified |= status == HttpStatusCode.ServiceUnavailable && body.IndexOf("<Code>SlowDown<"u8) >= 0;
        if (status != HttpStatusCode.Forbidden)
            return;
        _denial = body.IndexOf("<Code>RequestTimeTooSkewed<"u8) >= 0
            ? "the clocks of this machine and the node differ too much; synchronize them"
            : ReasonOf(body) ?? target.DenialHint
                ?? $"the access key {target.Credentials.AccessKeyId} is not an admin key, or its secret or the "
                + $"region {target.Region} is wrong";
    }

    /// <summary>A denial has the same exit code as an outage, because scripts rely on it.</summary>
    public StartupException ToError()
    {
        string reasons = string.Join("; ", _reasons);
        return new(
            (_denial, _isUnverified) switch
            {
                (not null, _) => $"access denied: {_denial} ({reasons})",
                (_, true) => $"the cluster is unavailable ({reasons}); without a metadata quorum, a node can verify only the "
                    + $"root key, so run 's3d status' with that key ({RootKey.User} and {RootKey.Password}) to see why",
                _ => $"no node responded ({reasons})",
            },
            ExitCode.Unreachable)
        { IsDenial = _denial is not null };
    }

    // A caller with a valid signature is told which permission is missing.
    private static string? ReasonOf(ReadOnlySpan<byte> body)
        => Encoding.UTF8.GetString(body).Split(["<Message>", "</Message>"], StringSplitOptions.None) is [_, var text, _]
            && text.StartsWith("arn:", StringComparison.Ordinal)
            ? SafeText.Line(WebUtility.HtmlDecode(text))
            : AdminClient.MessageOf(body.ToArray());
}
