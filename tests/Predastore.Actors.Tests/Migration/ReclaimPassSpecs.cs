using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;

namespace Predastore.Actors.Tests.Migration;

public sealed class ReclaimPassSpecs
{
    private readonly ReclaimPass _pass = new(asks: 7);

    [Fact]
    public void Pass_should_report_its_kept_keys_and_begin_again_without_them()
    {
        Advance(new([], "m") { Unseen = "only the last page counts" }, KeyFate.Keep, KeyFate.Failing);
        Assert.Equal("m", _pass.Cursor);
        Advance(new([], null) { Unseen = "A drive is offline." });
        Assert.Null(_pass.Cursor);

        MigrationNote[] notes = [new() { Key = "Keep", Text = "why" }, new() { Text = "A drive is offline." }];
        Assert.Equal(new ReclaimPassEnd { Asks = 7, Kept = 2, Failing = 1, Notes = { notes } }, _pass.Restart().End);
        Assert.Equal("", _pass.Cursor);
        Assert.Equal(new ReclaimPassEnd { Asks = 7 }, _pass.Restart().End);
    }

    [Fact]
    public void Pass_that_has_waited_on_any_page_or_has_deleted_should_not_count()
    {
        Advance(new([], "m"), KeyFate.Wait);
        Advance(new([], null), KeyFate.Keep);
        Assert.Null(_pass.Restart().End);

        _pass.OnDeleted();
        Assert.Null(_pass.Restart().End);
        Assert.NotNull(_pass.Restart().End);
    }

    [Fact]
    public void Pause_should_grow_to_ten_minutes_and_end_with_a_deletion()
    {
        double[] seconds = [.. Enumerable.Range(0, 12).Select(_ => _pass.Restart().Pause.TotalSeconds)];
        Assert.Equal((2, 4, 600), (seconds[0], seconds[1], seconds[^1]));

        _pass.OnDeleted();

        Assert.Equal(TimeSpan.Zero, _pass.Restart().Pause);
    }

    [Fact]
    public void Page_should_be_productive_unless_it_waits_and_deletes_nothing()
    {
        Advance(new([], "a"), KeyFate.Wait, KeyFate.Keep);
        Assert.False(_pass.IsProductive);
        Advance(new([], "b"), KeyFate.Wait, KeyFate.Delete);
        Assert.True(_pass.IsProductive);
        Advance(new([], "c"), KeyFate.Keep);
        Assert.True(_pass.IsProductive);
    }

    [Fact]
    public void Report_of_many_long_keys_and_reasons_should_fit_into_an_entry()
    {
        for (int i = 0; i < 1000; i++)
            _pass.Keep($"{i}".PadRight(1024, 'k'), new string('é', 5000));

        ReclaimPassEnd end = _pass.Restart().End!;

        Assert.Equal((1000, 100), (end.Kept, end.Notes.Count));
        Assert.Null(CommandSize.Refusal(new Command { ChangeMove = new() { Progress = new() { End = end } } }));
    }

    private void Advance(LeftoverPage page, params KeyFate[] fates)
        => _pass.Advance(page, [.. fates.Select(fate => new KeyVerdict(new Leftover($"{fate}", []), fate, "why"))]);
}
