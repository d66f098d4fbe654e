using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Requests;
using Predastore.Shards;

namespace Predastore.Http.Admin.Ldap;

/// <summary>
/// Runs <see cref="LdapSync"/> on the leader: after each interval, after a change of the configuration, and when a standby has
/// become the primary. It only reads the directory, and is not paused after a restore, which may have revived revoked users.
/// </summary>
public sealed class LdapSyncJob(Gate gate)
{
    private const int PollSeconds = 5, RetrySeconds = 30;

    private (long Started, ulong? Configuration, string? Error)? _last;

    /// <summary>The job. It fails while some users cannot be compared, or a group with policies has no entry.</summary>
    public Job Job => new("LDAP sync", JobEffects.None, TimeSpan.FromSeconds(PollSeconds), RoundAsync)
    {
        Place = JobPlace.Leader,
        FirstPause = TimeSpan.FromSeconds(1),
        Tolerates = error => error is StoreException,
    };

    private async Task RoundAsync(JobRound round)
    {
        IdentityRow? provider = await LdapProvider.FindAsync(gate.Store, round.Cancel);
        long seconds = provider?.Ldap.SyncSeconds ?? LdapConfiguration.SyncSecondsDefault;
        (round.AwaitsChange, round.Pause) = (provider is null, TimeSpan.FromSeconds(Math.Min(seconds, PollSeconds)));
        if (gate.Store.FeatureLevel >= Feature.Ldap && IsDue(provider, seconds))
        {
            _last = null;
            if (await DirectoryRows.IsReadOnlySiteAsync(gate, round.Cancel))
                return;
            long started = gate.Time.GetTimestamp();
            LdapSyncResult result = await new LdapSync(gate).RunAsync(provider, round.Cancel);
            _last = (started, provider?.Changed, result.Error);
            round.Progress = provider is null ? null : new JobProgress($"{Plural.Count(result.Checked, "user")} compared");
        }

        if (_last?.Error is { } error)
            throw new ExpectedFault($"{error}. Users who cannot be checked keep their access.");
        if (provider is not null)
            await RequireGroupsAsync(provider.Ldap.Account, round.Cancel);
    }

    // Nobody would otherwise notice that a Deny has lost its effect.
    private async Task RequireGroupsAsync(string account, CancellationToken cancel)
    {
        List<string> lost = await DirectoryNames.ListAsync(gate.Store, account, IdentityType.IdentityGroup, cancel)
            .Where(group => group.Directory.Revoked.Length > 0 && (DirectoryRows.HasPolicy(group) || group.Inactive))
            .Select(group => $"{group.Name} ({group.Directory.Revoked})").ToListAsync(cancel);
        if (lost.Count > 0)
        {
            throw new ExpectedFault($"The directory has no entry for {Plural.Count(lost.Count, "group")} with policies: "
                + $"{lost[0]}{(lost.Count > 1 ? " and more" : "")}. {DirectoryRows.AfterGroupLoss}");
        }
    }

    private bool IsDue(IdentityRow? provider, long seconds) => _last is not { } last || last.Configuration != provider?.Changed
        || gate.Time.GetElapsedTime(last.Started).TotalSeconds
            >= (last.Error is null ? seconds : Math.Min(seconds, RetrySeconds));
}
