using Predastore.Actors.Backups.Repositories;
using Xunit;

namespace Predastore.Actors.Tests.Backups;

/// <summary>What a verification leaves in a repository.</summary>
public sealed class VerificationRecordsSpecs
{
    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    private readonly RepositoryBench _bench = new();

    [Fact]
    public async Task Record_should_replace_one_from_a_wrong_clock_and_go_with_its_snapshot()
    {
        string first = (await _bench.BackUpAsync()).Name, second = (await _bench.BackUpAsync()).Name;
        await WriteAsync(first, Verification.Intact, Now);
        await WriteAsync(second, Verification.Decrypted, Now.AddYears(1));

        Dictionary<string, Verification> found = await WriteAsync(second, Verification.Failed, Now);

        Assert.Equal([new(Verification.Intact, Now), new Verification(Verification.Failed, Now)], [found[first], found[second]]);
        await _bench.Files.DeleteAsync(RepositoryNames.Snapshots + first, default);
        Assert.Equal([second], (await WriteAsync(second, Verification.Failed, Now)).Keys);
    }

    [Fact]
    public async Task Stored_name_should_stay_readable_among_other_files()
    {
        const string Run = "000001-0123456789abcdef";
        var records = new VerificationRecords(await _bench.OpenAsync());
        string[] others = ["", "..", $"{Run}.99999999999999999.intact", $"{Run}.1900000000.intact~12345678", "notes.1.txt"];
        foreach (string name in others.Append($"{Run}.1800000000.decrypted"))
            await _bench.Files.WriteAsync($"verified-{name}", "\n"u8.ToArray(), default);

        Assert.Equal(new Verification(Verification.Decrypted, Now), Assert.Single(await records.ReadAsync(default)).Value);
    }

    private async Task<Dictionary<string, Verification>> WriteAsync(string snapshot, string result, DateTimeOffset time)
    {
        var records = new VerificationRecords(await _bench.OpenAsync());
        await records.WriteAsync(new Dictionary<string, string> { [snapshot] = result }, time, default);
        return await records.ReadAsync(default);
    }
}
