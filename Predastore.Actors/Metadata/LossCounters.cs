namespace Predastore.Actors.Metadata;

/// <content>How far the last scan for the names of lost data can be trusted.</content>
public sealed partial class LossCounters
{
    /// <summary>The last scan, if no version with lost data has come or gone since it began.</summary>
    public LossSurvey? CurrentSurvey => Survey?.Changes == Changes ? Survey : null;

    /// <summary>
    /// True if somebody has to decide. Lost parts of a deleted upload only wait for garbage collection, and have no version.
    /// </summary>
    public bool NeedsDecision => LostRows > 0 && CurrentSurvey is not { FirstRow.IsEmpty: true };
}

/// <content>The states of a row of the heal queue.</content>
public sealed partial class HealRow
{
    /// <summary>True if a read has shown that too few shards are intact. Healing then leaves the row alone.</summary>
    public bool IsLost => LostIndex != 0;
}
