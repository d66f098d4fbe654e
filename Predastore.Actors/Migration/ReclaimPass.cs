using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Actors.Migration;

/// <summary>
/// Passes over all keys that the source of a migration still has. They find what the deletion has not seen being copied, and only
/// a pass that neither deletes nor waits can end the migration. Nothing of it is stored, because any pass may start again. Pure.
/// </summary>
internal sealed class ReclaimPass(uint asks)
{
    private const int NotesMax = 100, ReasonCharsMax = 500;

    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(2), PauseMax = TimeSpan.FromMinutes(10);

    private ReclaimPassEnd _result = new() { Asks = asks };
    private TimeSpan _pause;
    private bool _hasDeleted, _hasWaited;

    /// <summary>The value of <see cref="MigrationRow.Asks"/> for which the result counts.</summary>
    public uint Asks => asks;

    /// <summary>The next page starts after this key; null after the last page.</summary>
    public string? Cursor { get; private set; } = "";

    /// <summary>False if the last page had only keys that the copy has yet to reach.</summary>
    public bool IsProductive { get; private set; } = true;

    public void Advance(LeftoverPage page, IReadOnlyList<KeyVerdict> verdicts)
    {
        foreach (KeyVerdict kept in verdicts.Where(verdict => verdict.Fate == KeyFate.Keep))
            Keep(kept.Key.Key, kept.Reason);
        if (page is { Last: null, Unseen: { } unseen })
            Keep("", unseen);
        _result.Failing += verdicts.Count(verdict => verdict.Fate == KeyFate.Failing);
        bool waits = verdicts.Any(verdict => verdict.Fate == KeyFate.Wait);
        IsProductive = !waits || verdicts.Any(verdict => verdict.Fate == KeyFate.Delete);
        (Cursor, _hasWaited) = (page.Last, _hasWaited || waits);
    }

    /// <summary>Counts a key that stays at the source. The empty key stands for the bucket.</summary>
    public void Keep(string key, string reason)
    {
        if (++_result.Kept <= NotesMax)
            _result.Notes.Add(new MigrationNote { Key = key, Text = ShortText.Cut(reason, ReasonCharsMax) });
    }

    /// <summary>A deletion can uncover keys that the source did not list before, so another pass has to follow.</summary>
    public void OnDeleted() => _hasDeleted = true;

    /// <summary>Begins the next pass. Returns the result of this one if it counts, and the pause before the next.</summary>
    public (ReclaimPassEnd? End, TimeSpan Pause) Restart()
    {
        ReclaimPassEnd? end = _hasDeleted || _hasWaited ? null : _result;
        _pause = _hasDeleted ? TimeSpan.Zero : ExponentialBackoff.Next(_pause, PauseMin, PauseMax);
        (_result, Cursor, _hasDeleted, _hasWaited) = (new ReclaimPassEnd { Asks = asks }, "", false, false);
        return (end, _pause);
    }
}
