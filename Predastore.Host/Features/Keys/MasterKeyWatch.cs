using Microsoft.Extensions.Logging;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Features.Keys;

/// <summary>
/// Takes master keys from their files while the node runs, so that the key of a cluster can be changed without a restart. A node that would lose a
/// key that is still needed says so and keeps it until it ends.
/// </summary>
internal sealed partial class MasterKeyWatch(IReadOnlyList<string> files, MasterKeys keys, ILogger log, bool often = false)
    : FileWatch("the master key file", files, often)
{
    private volatile string[] _warnings = [];

    /// <summary>For the status, while the files lack a key that is needed.</summary>
    public IEnumerable<string> Warnings() => _warnings;

    private string Names() => string.Join(", ", keys.All.Select(key => MasterKey.NameOf(key.Id)));

    protected override void Renew()
    {
        MasterKeys? read = null;
        try
        {
            read = KeyFiles.Load(Files);
            string before = Names();
            keys.Renew(read);
            _warnings = [];
            if (HasSeenChange || Names() != before)
                LogRenewed(log, Names());
        }
        catch (MasterKeyException error)
        {
            _warnings = read is null ? []
                : [$"it would fail to restart, because {error.Message}: put that key back into {Files[0]}"];
            read?.Dispose();
            if (!Refuse(error.Message))
                return;

            // The reason would advise a new key, and that opens nothing.
            if (Files.FirstOrDefault(file => !Path.Exists(KeyFiles.PathOf(file))) is { } gone)
                LogGone(log, gone);
            else
                LogRefused(log, error.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message =
        "The node reloaded its key files and now has these master keys: {Keys}")]
    private static partial void LogRenewed(ILogger log, string keys);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The master key files changed, but the node cannot use them: {Reason}. "
        + "The node keeps its current keys, but would fail to restart: correct the files")]
    private static partial void LogRefused(ILogger log, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The master key file {File} is missing. The node keeps its current keys. "
        + "Restore the same file before the next start; s3d server restores it from its other directories")]
    private static partial void LogGone(ILogger log, string file);
}
