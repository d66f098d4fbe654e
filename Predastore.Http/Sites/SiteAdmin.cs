using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Admin.Sites;
using Predastore.Http.Remotes;
using Predastore.Http.Replication;
using Predastore.Http.Requests;

namespace Predastore.Http.Sites;

/// <summary>The actions of the area <c>site</c>.</summary>
public sealed class SiteAdmin(Gate gate, SiteOptions options)
{
    private static readonly TimeSpan ComparisonWaitMax = TimeSpan.FromSeconds(20), Poll = TimeSpan.FromMilliseconds(250);

    private readonly AdminRows _rows = new(gate, Feature.Sites, "second site");
    private readonly SiteControl _control = new(options.PartsOf(gate));

    /// <summary>Its actions.</summary>
    public IEnumerable<AdminAction> Actions() =>
    [
        SiteActions.Status.By(cancel => RunAsync(() => Task.CompletedTask, cancel)),
        SiteActions.Join.By((asked, cancel) => RunAsync(() => JoinAsync(asked, cancel), cancel)),
        SiteActions.Switch.By((asked, cancel) => RunAsync(
            () => asked.Cancel
                ? _control.CancelSwitchAsync(cancel)
                : SwitchAsync(new SiteSwitch(asked.Force, asked.DrainSeconds), cancel),
            cancel)),
        SiteActions.Promote.By(cancel => RunAsync(() => _control.PromoteAsync(cancel), cancel)),
        SiteActions.Rejoin.By((asked, cancel) => RunAsync(() => _control.RejoinAsync(asked.GiveUp, cancel), cancel)),
        SiteActions.Report.By(ReportAsync),
        SiteActions.Leave.By(cancel => RunAsync(() => _control.LeaveAsync(cancel), cancel)),
    ];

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

    // Writes continue during this wait.
    private async Task SwitchAsync(SiteSwitch asked, CancellationToken cancel)
    {
        long began = gate.Time.GetTimestamp();
        while (!asked.Force && gate.Time.GetElapsedTime(began) < ComparisonWaitMax
            && (await _control.ReadAsync(cancel)).IsComparing)
            await Task.Delay(Poll, gate.Time, cancel);

        await _control.SwitchAsync(asked, cancel);
    }

    private Task<QueryResult> RequireLevelAsync(CancellationToken cancel)
        => _rows.QueryAsync(new Query { GetSite = new GetSite() }, cancel);

    private async Task JoinAsync(SiteJoin asked, CancellationToken cancel)
    {
        string remote = asked.Remote ?? throw new AdminException(AdminFault.Invalid, "The name of the remote is missing.");
        string? address = asked.Address ?? options.Address()?.GetLeftPart(UriPartial.Authority);
        bool isPlain = address?.StartsWith("http:", StringComparison.OrdinalIgnoreCase) == true;

        // The join puts the real key in.
        var back = new RemoteChange(SiteControl.WayBack, address, KeyId: "none", Secret: "none")
        {
            Ca = asked.Ca ?? (isPlain ? null : options.Authority()),
            Region = gate.Region,
            PlainHttp = asked.PlainHttp,
            Proxy = asked.Proxy,
        };
        RemoteRow row;
        try
        {
            row = RemoteRows.Read(back, gate.Masters);
        }
        catch (AdminException wrong)
        {
            throw new AdminException(wrong.Fault, $"The standby needs a way back to this cluster (--address). {wrong.Message}");
        }

        RemoteRows.SetOptions(row, back, row, gate.Masters);
        await RemoteAdmin.RequireLevelAsync(gate, row, cancel);
        await _control.JoinAsync(remote, row, asked.AllowDifferences, cancel);
    }

    private async Task<RejoinReport> ReportAsync(RejoinReportRequest asked, CancellationToken cancel)
    {
        await RequireLevelAsync(cancel);
        byte[] after = new byte[asked.After?.Length ?? 0];
        if (!Convert.TryFromBase64String(asked.After ?? "", after, out int length))
            throw new AdminException(AdminFault.Invalid, "After must be the value of next in the page before.");

        SiteView view = await _control.NotesAsync(ByteString.CopyFrom(after, 0, length), cancel);
        return view.Row.Noted.Count > 0
            ? RejoinReport.Of(view)
            : throw new AdminException(
                AdminFault.NotFound, "This site has no report. The primary at which a rejoin was run keeps it.");
    }
}
