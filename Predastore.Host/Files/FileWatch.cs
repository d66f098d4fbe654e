using System.Security.Cryptography;
using Predastore.Actors.Hosting;

namespace Predastore.Host.Files;

/// <summary>
/// Tells when files have changed. It reads them: where they are links, as in Kubernetes, their times say nothing. Several files are replaced one
/// after the other, and a copy takes a moment, so a change counts once nothing has changed since the look before.
/// </summary>
internal sealed class FileWatch
{
    // Between two looks at the files.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10), DevelopmentInterval = TimeSpan.FromSeconds(1);

    private readonly IReadOnlyList<string> _files;
    private readonly Action _changed;
    private readonly string _first;
    private string _known;
    private string _seen;

    /// <param name="what">What the files are, for the operator.</param>
    /// <param name="files">What to look at.</param>
    /// <param name="changed">Called after each change, and again at the next look if it throws.</param>
    /// <param name="often">True on a machine for development.</param>
    public FileWatch(string what, IReadOnlyList<string> files, Action changed, bool often = false)
    {
        (_files, _changed) = (files, changed);
        _first = _known = _seen = Read();
        Job = new Job($"watch of {what}", JobEffects.None, often ? DevelopmentInterval : Interval, LookAsync);
    }

    public Job Job { get; }

    /// <summary>False until this watch itself has seen a change.</summary>
    public bool HasSeenChange { get; private set; }

    /// <summary>
    /// Lets the first look count as a change. The node has read the files long before this watch began, and they may have
    /// changed in between.
    /// </summary>
    public FileWatch FromUnknown()
    {
        _known = "";
        return this;
    }

    /// <summary>Looks once.</summary>
    internal void Look()
    {
        string now = Read();
        if (now != _seen || now == _known)
        {
            _seen = now;
            return;
        }

        HasSeenChange |= now != _first;
        _changed();
        _known = now;
    }

    private Task LookAsync(JobRound round)
    {
        Look();
        round.SlowsWhenIdle = _seen == _known;
        return Task.CompletedTask;
    }

    // A file that is away for a moment is a change like any other.
    private string Read() => string.Join(' ', _files.Select(static file =>
    {
        try
        {
            return Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error.GetType().Name;
        }
    }));
}
