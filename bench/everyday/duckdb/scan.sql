SELECT event_id, price FROM clicks WHERE kind = 'buy' AND price > 499
