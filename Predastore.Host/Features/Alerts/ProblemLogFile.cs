using Microsoft.Extensions.Logging;
using Predastore.Actors.Alerts;
using Predastore.Actors.Nodes;
using Predastore.Host.Files;
using Predastore.Shards.Disk;

namespace Predastore.Host.Features.Alerts;

/// <summary>
/// Keeps a node's problem log in a file, so that the node can alert after a start without a quorum, and repeats no alert.
/// The log is needed most when disks fail. So nothing waits for the file, and the node works without it.
/// </summary>
internal sealed partial class ProblemLogFile(NodeProblems problems, string folder, ILogger log)
{
    public const string Name = "problems";

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    private readonly string _path = Path.Combine(folder, Name);
    private volatile bool _isLoaded, _hasFailed;
    private ulong _savedDigest = problems.Digest;

    /// <summary>Null if the file does not exist, and empty if it is too large.</summary>
    public static byte[]? Read(string path) => new FileInfo(path) is not { Exists: true } file ? null
        : file.Length <= ProblemLogFormat.BytesMax ? File.ReadAllBytes(path)
        : [];

    /// <summary>Reads the file once, and then writes each change. It costs nothing while there is none.</summary>
    public Task SyncAsync() => _isLoaded && (Volatile.Read(ref _savedDigest) == problems.Digest || !problems.IsShared)
        ? Task.CompletedTask
        : DiskQueue.Of(folder).Share(this, Sync, WaitMax);

    private bool Sync()
    {
        try
        {
            if (!_isLoaded)
                Load();
            byte[] bytes = problems.Bytes.ToArray();
            if (problems.IsShared && ProblemLogFormat.DigestOf(bytes) != _savedDigest)
            {
                PrivateFile.Replace(_path, bytes);
                Volatile.Write(ref _savedDigest, ProblemLogFormat.DigestOf(bytes));
            }

            _hasFailed = false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            if (!_hasFailed)
                LogFailed(log, _path, error.Message);
            _hasFailed = true;
        }

        return true;
    }

    // The other nodes have the log too, and the metadata has the targets.
    private void Load()
    {
        _isLoaded = true;
        if (Read(_path) is not { } bytes)
            return;
        if (problems.Take(bytes))
            Volatile.Write(ref _savedDigest, ProblemLogFormat.DigestOf(bytes));
        else
            LogDamaged(log, _path);
    }

    [LoggerMessage(
        Level = LogLevel.Information, Message = "The problem log stays in memory, because {File} cannot be used: {Reason}")]
    private static partial void LogFailed(ILogger log, string file, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The problem log {File} is damaged, and will be replaced")]
    private static partial void LogDamaged(ILogger log, string file);
}
