using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Admin.Sites;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;

namespace Predastore.Http.Sites;

/// <summary>The <c>site/*</c> admin actions.</summary>
public sealed class SiteAdmin(Gate gate, SiteOptions options)
{
    private static readonly TimeSpan ComparisonWaitMax = TimeSpan.FromSeconds(20), Poll = TimeSpan.FromMilliseconds(250);

    private readonly AdminRows _rows = new(gate, Feature.Sites, "second site");
    private readonly SiteControl _control = new(options.PartsOf(gate));

    /// <summary>The actions, for the admin endpoint to register.</summary>
    public IEnumerable<AdminAction> Actions() =>
    [
        SiteActions.Status.By(cancel => RunAsync(() => Task.CompletedTask, cancel)),
        SiteActions.Join.By((request, cancel) => RunAsync(() => JoinAsync(request, cancel), cancel)),
        SiteActions.Switch.By((request, cancel) => RunAsync(
            () => request.Cancel
                ? _control.CancelSwitchAsync(cancel)
                : SwitchAsync(new SwitchoverOptions(request.Force, request.DrainSeconds), cancel),
            cancel)),
        SiteActions.Promote.By(cancel => RunAsync(() => PromoteAsync(cancel), cancel)),
        SiteActions.Rejoin.By((request, cancel) => RunAsync(() => _control.RejoinAsync(request.GiveUp, cancel), cancel)),
        SiteActions.Report.By(ReportAsync),
        SiteActions.Leave.By(cancel => RunAsync(() => _control.LeaveAsync(cancel), cancel)),
    ];

    internal async Task PromoteAsync(CancellationToken cancel)
    {
        await gate.PrepareFailoverAsync(cancel);
        await _control.PromoteAsync(cancel);
    }

    private async Task<SiteStatus> RunAsync(Func<Task> change, CancellationToken cancel)
    {
        await RequireLevelAsync(cancel);
        try
        {
            await change();
        }
        catch (SiteException error)
        {
            throw new AdminException(AdminFault.Refused, error.Message);
        }

        SiteView view = await _control.ReadAsync(cancel);
        string[] ids = view.Row.PeerCluster.IsEmpty ? [view.Id] : [view.Id, Convert.ToHexStringLower(view.Row.PeerCluster.Span)];
        string path = $"/_/health/primary?site={string.Join(',', ids.Order(StringComparer.Ordinal))}";
        return SiteStatus.Of(view) with { HealthCheck = options.Address()?.GetLeftPart(UriPartial.Authority) + path };
    }

    // Gives a running comparison with the standby time to finish. Writes continue during this wait.
    private async Task SwitchAsync(SwitchoverOptions request, CancellationToken cancel)
    {
        long started = gate.Time.GetTimestamp();
        while (!request.Force && gate.Time.GetElapsedTime(started) < ComparisonWaitMax
            && (await _control.ReadAsync(cancel)).IsComparing)
            await Task.Delay(Poll, gate.Time, cancel);

        await _control.SwitchAsync(request, cancel);
    }

    private Task<QueryResult> RequireLevelAsync(CancellationToken cancel)
        => _rows.QueryAsync(new Query { GetSite = new GetSite() }, cancel);

    private async Task JoinAsync(SiteJoin request, CancellationToken cancel)
    {
        string remote = request.Remote ?? throw new AdminException(AdminFault.Invalid, "The name of the remote is missing.");
        string? address = request.Address ?? options.Address()?.GetLeftPart(UriPartial.Authority);
        bool isPlain = address?.StartsWith("http:", StringComparison.OrdinalIgnoreCase) == true;

        // The join replaces these placeholders with the replication key that it issues.
        var returnRemote = new RemoteChange(SiteControl.ReturnRemoteName, address, KeyId: "none", Secret: "none")
        {
            Ca = request.Ca ?? (isPlain ? null : options.Authority()),
            Region = gate.Region,
            PlainHttp = request.PlainHttp,
            Proxy = request.Proxy,
        };
        RemoteRow row;
        try
        {
            row = RemoteRows.Read(returnRemote, gate.Masters);
        }
        catch (AdminException error)
        {
            throw new AdminException(error.Fault,
                $"The standby needs an address at which it can reach this cluster (--address). {error.Message}");
        }

        RemoteRows.SetOptions(row, returnRemote, row, gate.Masters);
        await RemoteAdmin.RequireLevelAsync(gate, row, cancel);
        await _control.JoinAsync(remote, row, request.AllowDifferences, cancel);
    }

    private async Task<RejoinReport> ReportAsync(RejoinReportRequest request, CancellationToken cancel)
    {
        await RequireLevelAsync(cancel);
        byte[] after = new byte[request.After?.Length ?? 0];
        if (!Convert.TryFromBase64String(request.After ?? "", after, out int length))
            throw new AdminException(AdminFault.Invalid, "'after' must be the value of 'next' from the previous page.");

        SiteView view = await _control.NotesAsync(ByteString.CopyFrom(after, 0, length), cancel);
        return view.Row.Noted.Count > 0
            ? RejoinReport.Of(view)
            : throw new AdminException(
                AdminFault.NotFound,
                "This site has no rejoin report. The report is kept by the primary on which the rejoin was run.");
    }
}
