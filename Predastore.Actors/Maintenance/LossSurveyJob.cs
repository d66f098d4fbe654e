using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Counts the versions with lost data, logs their names, and stores the result, so that a status needs no scan. It scans the
/// leader's own replica, and only after those versions have changed.
/// </summary>
public sealed class LossSurveyJob(ILeaderRows rows, TimeProvider time, ILogger log)
{
    private const int LoggedMax = 20;

    // While a large loss is being discovered, each scan is outdated before it ends.
    private const int PausePerScanTime = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private HashSet<(string, string, string)> _logged = [];

    /// <summary>Runs on the leader.</summary>
    public Job Job => new("names of lost objects", JobEffects.None, Pause, RunAsync)
    {
        Place = JobPlace.Leader,
        Tolerates = error => error is StoreException,
    };

    internal async Task RunAsync(JobRound round)
    {
        if (rows.Ask(new Query { GetCluster = new GetCluster { UseOf = 1 } }) is not { } cluster)
            return;
        if (cluster.Counters.Loss is not { LostRows: > 0, CurrentSurvey: null } loss)
        {
            round.AwaitsChange = true;
            return;
        }

        long started = time.GetTimestamp();
        var survey = new LossSurvey { Changes = loss.Changes };
        List<DamagedVersion> first = [];
        var query = new Query { ListDamage = new ListDamage { States = { DamageState.DamageLost } } };
        foreach (QueryResult? page in query.Pages(rows.Ask))
        {
            if (page is null)
                return;
            foreach (DamagedVersion version in page.Damaged)
                Count(survey, version);
            first.AddRange(page.Damaged.Take(LoggedMax - first.Count));
            round.Cancel.ThrowIfCancellationRequested();
            await Task.Yield();
        }

        round.Pause = Pause + (time.GetElapsedTime(started) * PausePerScanTime);
        await rows.ProposeAsync(new Command { ChangeLoss = new() { Survey = survey } }, round.Cancel).ConfigureAwait(false);
        foreach (DamagedVersion version in first.Where(one => !_logged.Contains(NameOf(one))))
        {
            Log.ObjectLost(
                log, version.Bucket, version.Key, version.VersionId, Convert.ToHexStringLower(version.Data[0].ObjectHash.Span));
        }

        _logged = [.. first.Select(NameOf)];
    }

    private static (string, string, string) NameOf(DamagedVersion version) => (version.Bucket, version.Key, version.VersionId);

    private static void Count(LossSurvey survey, DamagedVersion version)
    {
        if (survey.FirstRow.IsEmpty)
        {
            survey.FirstRow = version.Row;
            (survey.Bucket, survey.Key, survey.VersionId) = NameOf(version);
        }

        survey.LastRow = version.Row;
        if (version.Place == DamagePlace.PlaceHistory)
            survey.History++;
        else if (version.Place == DamagePlace.PlaceUpload)
            survey.Uploads++;
        else
            survey.Versions++;
    }
}
