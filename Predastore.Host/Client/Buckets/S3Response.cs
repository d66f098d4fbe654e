using Predastore.Host.Config;
using Predastore.Http.Protocol;

namespace Predastore.Host.Client.Buckets;

/// <summary>The response to an S3 request of the CLI.</summary>
internal sealed record S3Response(int Status, ReadOnlyMemory<byte> Body)
{
    public string? ErrorCode => TryParse("Error")?.TextOf("Code");

    public string Problem
        => TryParse("Error") is { } error ? $"{error.TextOf("Message")} ({error.TextOf("Code")})" : $"HTTP status {Status}";

    /// <summary>Throws unless the request succeeded.</summary>
    /// <param name="task">Completes the sentence "cannot ...".</param>
    public S3Response Require(string task) => Status switch
    {
        >= 200 and < 300 => this,
        403 => throw new StartupException($"access denied: cannot {task}: {Problem}", ExitCode.Unreachable) { IsDenial = true },
        _ => throw new StartupException($"cannot {task}: {Problem}", ExitCode.Refused),
    };

    public XmlNode Document(string root) => TryParse(root)
        ?? throw new StartupException($"the response is not an S3 {root}; check the endpoint", ExitCode.Unreachable);

    private XmlNode? TryParse(string root)
    {
        try
        {
            return XmlNode.ParseLoose(Body, root);
        }
        catch (S3Exception)
        {
            return null;
        }
    }
}
