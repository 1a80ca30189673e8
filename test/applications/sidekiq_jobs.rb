# Sidekiq with two queues. With a count as its argument, this file enqueues so many jobs, a tenth of them for a moment later.

require "sidekiq"

class CountJob
  include Sidekiq::Worker

  def perform(number)
    Sidekiq.redis { |redis| redis.hset("results", number, 2 * number) }
  end
end

if $PROGRAM_NAME == __FILE__
  Integer(ARGV[0]).times do |number|
    job = CountJob.set(queue: number.even? ? "critical" : "default")
    number % 10 == 0 ? job.perform_in(0.1, number) : job.perform_async(number)
    sleep 0.005
  end
end
