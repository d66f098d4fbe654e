using System.Security.Cryptography;
using Predastore.Actors.Hosting;

namespace Predastore.Host.Files;

/// <summary>
/// Tells when files have changed. It reads them: where they are links, as in Kubernetes, their times say nothing. Several files are replaced one
/// after the other, and a copy takes a moment, so a change counts once nothing has changed since the look before.
/// </summary>
/// <param name="what">What the files are, for the operator.</param>
/// <param name="files">What to look at.</param>
/// <param name="often">True on a machine for development.</param>
internal abstract class FileWatch(string what, IReadOnlyList<string> files, bool often)
{
    // Between two looks at the files.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10), DevelopmentInterval = TimeSpan.FromSeconds(1);

    private readonly string _first = Read(files);
    private string? _seen;

    // The first look counts as a change. The node has read the files long before this watch began, and they may have changed since.
    private string _known = "";

    // Why the node cannot use the files as they are now.
    private readonly HashSet<string> _refusals = [];
    private bool _isRefused;

    public Job Job => new($"watch of {what}", JobEffects.None, often ? DevelopmentInterval : Interval, LookAsync);

    protected IReadOnlyList<string> Files => files;

    /// <summary>False until this watch itself has seen a change.</summary>
    protected bool HasSeenChange { get; private set; }

    /// <summary>Looks once.</summary>
    internal void Look()
    {
        string now = Read(files);
        if (now != (_seen ??= _first))
        {
            _seen = now;
            _refusals.Clear();
            return;
        }

        if (now == _known)
            return;
        HasSeenChange |= now != _first;
        (_known, _isRefused) = ("", false);
        Renew();
        if (!_isRefused)
            _known = now;
    }

    /// <summary>Called after each change, and again at the next look if it throws or calls <see cref="Refuse"/>.</summary>
    protected abstract void Renew();

    /// <summary>
    /// Makes the next look try again, because a reason can end without a change of the content: the permissions are corrected, or
    /// the node learns that the cluster has retired a key.
    /// </summary>
    /// <returns>True if the reason is new, and should be logged.</returns>
    protected bool Refuse(string reason)
    {
        _isRefused = true;
        return _refusals.Add(reason);
    }

    private Task LookAsync(JobRound round)
    {
        Look();
        round.SlowsWhenIdle = _seen == _known;
        return Task.CompletedTask;
    }

    // A file that is away for a moment is a change like any other.
    private static string Read(IReadOnlyList<string> files) => string.Join(' ', files.Select(static file =>
    {
        try
        {
            return Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(KeyFiles.PathOf(file))));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error.GetType().Name;
        }
    }));
}
