using Predastore.Actors.Alerts;
using Predastore.Actors.Problems;
using Predastore.Host.Features.Alerts;
using Predastore.Host.Tests.Nodes;

namespace Predastore.Host.Tests.Alerts;

public sealed class AlertTextSpecs : ThreeNodeStatus
{
    private const string Hostile =
        "a```\n<!channel> @everyone <https://example.com|x> \u001b[2J\r\nBcc: x@example.com\nNext command: rm &";

    [Fact]
    public void Names_should_stay_text()
    {
        AlertMessage message = Of(ProblemKinds.DiskFailed.Of(Hostile, Hostile));
        string chat = AlertText.Chat(message);

        Assert.StartsWith("Degraded: A disk has failed\n```\n", chat);
        Assert.Equal(6, chat.Count(letter => letter == '`'));
        Assert.DoesNotMatch("[<>]|@[a-z]|&(?!amp;|lt;|gt;)", chat);
        Assert.Equal(
            "Next command: s3d admin disk list", Assert.Single(message.Text.Split('\n'), line => line.StartsWith("Next")));
        Assert.DoesNotContain(message.Text.Replace("\n", "") + AlertText.MailSubject(message), char.IsControl);
    }

    [Fact]
    public void Many_problems_should_fit_a_chat_and_give_their_advice_once()
    {
        AlertMessage message =
            Of([.. Enumerable.Range(1, 300).Select(disk => ProblemKinds.DiskFull.Of($"d{disk}", new('<', 700)))]);

        Assert.InRange(AlertText.Chat(message).Length, 1800, 2000);
        Assert.EndsWith("shows the rest.\n```", AlertText.Chat(message));
        Assert.Contains("And 290 more.\nWhat to do: ", message.Text);
        Assert.Equal(300, message.Problems.Count);
    }

    [Fact]
    public void Message_should_list_the_effects_and_keep_its_id_for_a_retry()
    {
        Reports.Remove(3);
        Problem offline = Make().Problems![0];

        Assert.Contains("\n- Disk 3 is unreachable, so one more failure", Of(offline).Text);
        Assert.Equal(Of(offline).Id, Of(offline with { Message = "other words" }).Id);
    }

    private AlertMessage Of(params Problem[] problems)
        => AlertMessage.Of(
            Make(), "ops", [.. problems.Select(one => new AlertItem(AlertReason.Started, Episode.Of(1, one, 0), one))]);
}
